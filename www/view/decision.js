// Shows when the outcome was decided: for each moment of the run, the share of replays from there that have the same
// outcome. The band around the curve is the confidence interval. From the marked moment on, every replay has that
// outcome.

import { clock } from '../format.js';
import { nothing, svg } from '../vendor/lit-html.js';

/** @import { DecisionPoint, DecisionSearch, Mark } from '../types.d.ts' */

/** Room for the labels on the left, for what happened above, and for times below. */
const [LEFT, RIGHT, TOP, BOTTOM] = [52, 24, 40, 24];
/** The minimum distance between two event labels. */
const NAME_WIDTH = 40;

/**
 * @param {DecisionSearch} decision
 * @param {Mark[]} marks the faults of the run
 * @param {{ width: number, height: number }} size
 */
export function drawDecision({ points, pointOfNoReturnNs: decidedNs }, marks, { width, height }) {
  const known = points.filter(({ counted }) => counted > 0);
  const lastNs = Math.max(1, ...[...known.map(({ atNs }) => atNs ?? 0), ...marks.map(timeOf)]);
  const [right, bottom] = [width - RIGHT, height - BOTTOM];
  // Replays from before the start lie a little to the left of it.
  const x = (/** @type {number | null} */ ns) =>
    ns === null ? LEFT - 12 : LEFT + (ns / lastNs) * (right - LEFT);
  const y = (/** @type {number} */ share) => bottom - share * (bottom - TOP);
  const line = (/** @type {(point: DecisionPoint) => number} */ share) =>
    known.map((point) => `${x(point.atNs)} ${y(share(point))}`);
  const curve = line(({ matching, counted }) => matching / counted).join('L');
  const upper = line(({ confidence }) => confidence.high / 1000);
  const lower = line(({ confidence }) => confidence.low / 1000).reverse();
  const levels = /** @type {const} */ ([
    ['all', 1],
    ['half', 0.5],
    ['none', 0],
  ]);
  return svg`<g class="decided">
    ${levels.map(
      ([name, share]) => svg`<path class="frame" d="M${LEFT} ${y(share)}H${right}"></path>
        <text x="4" y=${y(share) + 4}>${name}</text>`,
    )}
    ${drawMarks(marks, x, bottom)}
    ${known.length > 1 ? svg`<path class="band" d="M${[...upper, ...lower].join('L')}Z"></path><path class="curve" d="M${curve}"></path>` : nothing}
    ${decidedNs === null ? nothing : svg`<path class="jump" d="M${x(decidedNs)} ${TOP}V${bottom}"></path>`}
    ${known.map(
      ({ atNs, matching, counted }) =>
        svg`<circle class=${atNs === null ? 'start' : ''} r="3.5" cx=${x(atNs)} cy=${y(matching / counted)}>
          <title>from ${atNs === null ? 'the start' : clock(atNs)}: ${matching} of ${counted}</title>
        </circle>`,
    )}
    ${decidedNs === null ? nothing : svg`<text class="jump-name" x=${x(decidedNs) + 8} y=${TOP + 16}>decided</text>`}
    <text x=${LEFT} y=${height - 6}>0 s</text>
    <text x=${right} y=${height - 6} text-anchor="end">${clock(lastNs)}</text>
  </g>`;
}

/** @param {Mark} mark */
const timeOf = ({ timeNs }) => timeNs;

/**
 * @param {Mark[]} marks
 * @param {(ns: number) => number} x
 * @param {number} bottom
 */
function drawMarks(marks, x, bottom) {
  let free = 0;
  return marks.map(({ timeNs, text, glyph }) => {
    const left = x(timeNs);
    const hasRoom = left >= free;
    if (hasRoom) free = left + NAME_WIDTH;
    return svg`<path class="frame" d="M${left} ${TOP - 12}V${bottom}"></path>
      <text x=${left} y=${TOP - 18}>${hasRoom ? glyph : ''}<title>${text}</title></text>`;
  });
}

/**
 * @param {DecisionSearch | null} decision
 * @param {string} outcome as it follows "reruns that ended with"
 * @param {boolean} hasOutcome whether the run had such an outcome at all
 */
export function describeDecision(decision, outcome, hasOutcome) {
  if (!hasOutcome) return 'This run has no outage and no violation to explain.';
  const replays = decision?.points.reduce((sum, { counted }) => sum + counted, 0) ?? 0;
  const start = decision?.points.find(({ atNs }) => atNs === null);
  const chance = start?.counted
    ? `From the start, ${start.matching} of ${start.counted} reruns ended with ${outcome}. `
    : '';
  const decidedNs = decision?.pointOfNoReturnNs ?? null;
  if (!decision || decidedNs === null)
    return `${chance}Looking for the moment that decided it: ${replays} reruns so far.`;
  const { fault, isByCommands } = decision;
  const last = fault ? `The last fault before it: ${fault[1]}, at ${clock(fault[0])}.` : '';
  if (isByCommands) return `${chance}So the commands decided it, not chance. ${last}`.trim();
  const isBefore = fault !== null && decidedNs < fault[0];
  const why = isBefore ? ', before the fault: the election timeouts had already been drawn' : '';
  return `${chance}It was decided at ${clock(decidedNs)}${why}. Every rerun from then on ends the same way. ${last}`.trim();
}
