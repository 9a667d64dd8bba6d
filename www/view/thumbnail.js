// A scenario's thumbnail in the gallery: time runs to the right and keys from top to bottom, labelled with their
// leader. Red marks a write outage.

import { hue, span } from '../format.js';
import { html, nothing, svg } from '../vendor/lit-html.js';
import { partOf } from './scale.js';

/** @import { ScenarioOutcome } from '../types.d.ts' */

const HEIGHT = 112;
/** Phase 1 is the same in all scenarios: only the end of it is shown. */
const LEAD_MS = 250;
/** The minimum widths for a label: a node's name, a duration, and a phase number. */
const [NAME_WIDTH, DURATION_WIDTH, NUMBER_WIDTH] = [24, 46, 10];
/** The minimum height of a piece with text. */
const TEXT_HEIGHT = 14;
const LETTER_WIDTH = 6.4;
/** Time between two values of the curve. */
const CURVE_STEP_MS = 250;

/** @param {ScenarioOutcome} picture */
export function durationOf({ endMs, phases }) {
  return endMs - Math.max(0, (phases[0] ?? 0) - LEAD_MS);
}

/**
 * @param {ScenarioOutcome} picture
 * @param {number} width
 */
export function drawThumbnail(picture, width) {
  const { endMs, keys, pieces, phases, marks, figures, found, sleepingRanges } = picture;
  const scaleMs = durationOf(picture);
  const startMs = endMs - scaleMs;
  const x = (/** @type {number} */ ms) => (Math.max(0, ms - startMs) / scaleMs) * width;
  const keySpace = { first: 1, last: keys };
  const y = (/** @type {number} */ key) => partOf({ keySpace, sleepingRanges }, key) * HEIGHT;
  const asleep = sleepingRanges.map(({ first, last, shards }) => {
    const [top, bottom] = [y(first), y(last + 1)];
    return svg`<rect class="asleep" y=${top} width=${x(endMs)} height=${bottom - top}></rect>
      <text class="number" x=${x(endMs) / 2} y=${(top + bottom) / 2 + 4} text-anchor="middle">${shards} asleep</text>`;
  });
  const piece = (
    /** @type {number[]} */ [fromMs = 0, toMs = 0, first = 0, last = 0, shard = 0, leader = 0],
  ) => {
    if (toMs <= startMs) return nothing;
    const [left, top] = [x(fromMs), y(first)];
    const [w, h] = [Math.max(x(toMs) - left, 1.5), y(last + 1) - top];
    const box = (/** @type {string} */ look) =>
      svg`<rect class=${look} x=${left} y=${top} width=${w} height=${h}></rect>`;
    if (leader === 0) {
      const hasText = w >= DURATION_WIDTH && h >= TEXT_HEIGHT;
      const duration = hasText ? span((toMs - fromMs) * 1e6) : '';
      return svg`${box('shut')}<text class="length" x=${left + w / 2} y=${top + h / 2 + 4}>${duration}</text>`;
    }
    const name = w >= NAME_WIDTH && h >= TEXT_HEIGHT ? `n${leader}` : '';
    return svg`${box(`led ${hue(shard)}`)}<text class=${hue(shard)} x=${left + 6} y=${top + 14}>${name}</text>`;
  };
  const phase = (/** @type {number} */ ms, /** @type {number} */ i) => {
    const endsAt = x(phases[i + 1] ?? scaleMs + startMs);
    return svg`<path class="phase" d="M${x(ms)} 0V${HEIGHT}"></path>
      <text class="number" x=${x(ms) + 3} y=${HEIGHT - 6}>${endsAt - x(ms) > NUMBER_WIDTH ? i + 1 : ''}</text>`;
  };
  const mark = (/** @type {[number, string]} */ [ms, label], /** @type {number} */ i) => {
    const wide = label.length * LETTER_WIDTH + 10;
    const [left, top] = [Math.min(x(ms), width - wide), HEIGHT - 20 * (marks.length - i)];
    return svg`<path class="moment" d="M${Math.min(x(ms), width - 1)} 0V${HEIGHT}"></path>
      <rect class="label" x=${left} y=${top} width=${wide} height="16"></rect>
      <text class="label" x=${left + 5} y=${top + 12}>${label}</text>`;
  };
  return html`<svg viewBox="0 0 ${width} ${HEIGHT}" aria-hidden="true">
    ${asleep}
    ${pieces.map(piece)}
    ${phases.length > 1 && marks.length === 0 ? phases.map(phase) : nothing}
    ${marks.map(mark)}
    ${figures ? drawCurve(figures, x, width) : nothing}
    ${found ? svg`<text class="found" x=${x(endMs) - 8} y=${HEIGHT / 2 + 5}>✕</text>` : nothing}
  </svg>`;
}

/**
 * What clients measured over time, with its name.
 * @param {NonNullable<ScenarioOutcome['figures']>} figures
 * @param {(ms: number) => number} x
 * @param {number} width
 */
function drawCurve({ curve, unit }, x, width) {
  const highest = Math.max(...curve, 1);
  const points = curve.map((value, i) => {
    const y = HEIGHT - 8 - (value / highest) * (HEIGHT - 24);
    return `${x(i * CURVE_STEP_MS)} ${y}`;
  });
  return svg`<path class="curve" d="M${points.join('L')}"></path>
    <text class="number legend" x=${width - 6} y=${HEIGHT - 6}>line: ${unit === 'ms' ? 'latency' : 'throughput'}</text>`;
}
