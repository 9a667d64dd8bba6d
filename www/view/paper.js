// The variables of each replica as the Raft paper names them, and the marks for nextIndex and matchIndex in its log. Part
// of the scene.

import { renderSvg } from '../dom.js';
import { nodeName } from '../format.js';
import { nothing, svg } from '../vendor/lit-html.js';
import { drawCall, drawCard } from './call.js';
import { widthOf } from './measure.js';

/** @import { PaperState, State } from '../types.d.ts' */
/** @import { Geometry } from './geometry.js' */
/** @import { Scene } from './scene.js' */

/** @typedef {Exclude<keyof PaperState, 'node'>} Variable */
/** A row of the table. @typedef {[title: string, ...variables: Variable[]]} Row */

/** @type {Row[]} */
const COMMON = [
  ['currentTerm', 'currentTerm'],
  ['votedFor', 'votedFor'],
  ['commitIndex', 'commitIndex'],
];
/** @type {Row[]} */
const ALL = [
  ...COMMON,
  ['lastApplied', 'lastApplied'],
  ['▸ nextIndex', 'nextIndex'],
  ['• matchIndex', 'matchIndex'],
];
/** For a low scene. @type {Row[]} */
const FEW = [...COMMON, ['▸next •match', 'nextIndex', 'matchIndex']];

export class PaperLayer {
  /** @param {Scene} scene */
  constructor(scene) {
    this.scene = scene;
    /** @type {unknown[]} */
    this.seen = [];
  }

  /** @param {State} _ */
  update(_) {
    const { geometry, paper, call, request, log, paperLayer } = this.scene;
    const seen = [geometry, paper, call, request];
    if (seen.every((it, i) => it === this.seen[i])) return;
    this.seen = seen;
    const card =
      request && geometry?.clientBox
        ? drawCard(request, `client ${request.client}`, geometry.clientBox)
        : nothing;
    if (!geometry || !paper) return renderSvg(card, paperLayer);
    return renderSvg(
      [
        geometry.size.hasVariables
          ? [
              drawVariables(paper.states, geometry),
              paper.states.map((state) => drawMarks(state, log.indexes, geometry)),
            ]
          : nothing,
        call ? drawCall(call, log.indexes, geometry) : card,
      ],
      paperLayer,
    );
  }
}

/**
 * A table below the logs, with the names in the margin.
 * @param {PaperState[]} states
 * @param {Geometry} geometry
 */
function drawVariables(states, geometry) {
  const { y, h, labelH, stateH } = geometry.row(0);
  const step = stateH / geometry.variables;
  const baseline = (/** @type {number} */ line) => y + h + labelH + (line + 0.5) * step + 4;
  const shown = geometry.variables === ALL.length ? ALL : FEW;
  const widest = Math.max(...shown.map(([title]) => widthOf(title, 1)));
  const size = Math.min(geometry.font.small, (geometry.left - 4) / widest);
  const drawColumn = (/** @type {PaperState} */ state) => {
    const [{ x, w }, node] = [geometry.card(state.node - 1), nodeName(state.node)];
    const textOf = (/** @type {Variable} */ name) => {
      const value = state[name];
      return value === null ? null : name === 'votedFor' ? nodeName(value) : `${value}`;
    };
    const rows = shown.map(([, ...names]) => names);
    const values = rows.map((names) => names.flatMap((it) => textOf(it) ?? []).join(', ') || '–');
    const label = rows.flat().map((name) => `${name} ${textOf(name) ?? 'none'}`);
    return svg`<g role="img" aria-label="${node}: ${label.join(', ')}" data-testid="variables" data-node=${node}>
      <path d="M${x + 1} ${y + h + labelH - 1}h${w - 2}"></path>
      ${values.map((value, i) => svg`<text class="small value" x=${x + w / 2} y=${baseline(i)}>${value}</text>`)}
    </g>`;
  };
  return svg`<g class="variables">
    <g aria-hidden="true">${shown.map(([title], i) => svg`<text class="small" translate="no" x=${geometry.left - 3} y=${baseline(i)} .style=${`font-size: ${size}px`}>${title}</text>`)}</g>
    ${states.map(drawColumn)}
  </g>`;
}

/**
 * @param {PaperState} state
 * @param {number[]} indexes the rows of the log
 * @param {Geometry} geometry
 */
function drawMarks({ node, nextIndex, matchIndex }, indexes, geometry) {
  const boxAt = (/** @type {number | null} */ index) =>
    index !== null && indexes.includes(index) && geometry.entry(node - 1, indexes.indexOf(index));
  const [next, match] = [boxAt(nextIndex), boxAt(matchIndex)];
  return svg`<g class="progress-marks" aria-hidden="true">
    ${next ? svg`<path d="M${next.x - 6} ${next.y + next.h / 2 - 5}l7 5l-7 5z"></path>` : nothing}
    ${match ? svg`<circle cx=${match.x + match.w + 1} cy=${match.y + match.h / 2} r="3.5"></circle>` : nothing}
  </g>`;
}
