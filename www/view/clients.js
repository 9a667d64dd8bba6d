// The Clients panel: a lane for each client, with a bar for each operation from the request to the answer. Selecting one shows its result and
// what led to it. A wrong answer is red, and so is the outline of the operation that it contradicts.

import { byId, watchSize } from '../dom.js';
import { count, hue, plural, span } from '../format.js';
import { html, nothing, render, repeat, svg } from '../vendor/lit-html.js';
import { drawCauses, RecentTime } from './recent.js';
import { hasKeys, ticks } from './scale.js';

/** @import { Session } from '../session.js' */
/** @import { Cause, Operation, Operations, State } from '../types.d.ts' */

/** The time spans that the user can choose, and the default. */
const [SPANS_NS, SPAN_NS] = [[5e6, 10e6, 20e6, 50e6, 200e6, 1e9, 5e9], 200e6];
/** Room on the right for names, and below for times. */
const [RIGHT, BELOW] = [68, 20];
/** The fraction of its lane that a bar fills, and its maximum and minimum height. */
const [BAR_PART, BAR_MAX, BAR_MIN] = [0.72, 30, 2];
/** The minimum width of a bar, so that it stays visible. */
const BAR_WIDTH_MIN = 2;
/** If the outcome of an operation is unknown, a line continues its bar, this far below the middle. */
const TAIL = 3;
/** Bars below this height have no room for text. */
const TEXT_HEIGHT = 13;
/** The minimum distance between two lane names, and between two axis ticks. */
const [NAME_STEP, TICK_STEP] = [19, 120];
/** Width of a letter, and of the margins beside the text. */
const [LETTER, MARGINS] = [6.2, 12];
/** For a wrong answer, the panel picks the shortest time span of which the operation takes at most this fraction. */
const WRONG_PART = 0.5;

/** @type {Record<string, [lanes: number, along: number]>} */
const ARROWS = { ArrowLeft: [0, -1], ArrowRight: [0, 1], ArrowUp: [-1, 0], ArrowDown: [1, 0] };

/** What follows an operation's text in its bar. */
const STATUS_SIGNS = { waiting: '', done: '', failed: ' ✗', unknown: ' ?' };

/** @param {{ client: number, serial: number }} operation */
const keyOf = ({ client, serial }) => `${client}-${serial}`;

export class Clients {
  /** @param {Session} session */
  constructor(session) {
    this.session = session;
    this.root = byId('panel-clients');
    /** @type {Operations | null} */
    this.recent = null;
    /** @type {State['view']} */
    this.view = null;
    /** The selected operation, and the causes of its response, earliest first. */
    this.selected = '';
    /** @type {Cause[]} */
    this.causes = [];
    /**
     * The violation that the panel selected automatically. It does so only once until time goes back, so that the user
     * can select other operations.
     */
    this.shownViolation = '';
    this.size = { width: 0, height: 0 };
    this.time = new RecentTime('clients', SPANS_NS, SPAN_NS, (spanNs) => this.#load(spanNs));
    this.#draw();
    watchSize(/** @type {Element} */ (this.root.querySelector('.clients')), (size) => {
      this.size = size;
      this.#draw();
    });
  }

  /** @param {State} state */
  update(state) {
    const isOtherRun = state.runId !== this.time.runId;
    if (!this.time.follow(state)) return;
    if (isOtherRun) [this.selected, this.causes] = ['', []];
    const isBack = (state.view?.timeNs ?? 0) < (this.view?.timeNs ?? 0);
    if (isOtherRun || isBack) this.shownViolation = '';
    this.view = state.view;
  }

  /** @param {number} spanNs */
  async #load(spanNs) {
    const recent = await this.session.query('operations', spanNs);
    this.recent = recent;
    const wrong = recent.operations.find((operation) => operation.violation !== null);
    if (!wrong || this.shownViolation === keyOf(wrong)) return this.#draw();
    this.shownViolation = keyOf(wrong);
    const tookNs = recent.toNs - (wrong.startedNs ?? 0);
    this.time.show(SPANS_NS.find((ns) => tookNs < ns * WRONG_PART) ?? spanNs);
    return this.#select(wrong);
  }

  /** @param {Operation} operation */
  async #select(operation) {
    const { completed } = operation;
    this.selected = keyOf(operation);
    this.causes = [];
    this.#draw();
    if (completed === null) return;
    const causes = await this.session.query('causesOf', completed);
    if (this.selected !== keyOf(operation)) return;
    this.causes = causes.reverse();
    this.#draw();
  }

  #selectedOperation() {
    return this.recent?.operations.find((operation) => keyOf(operation) === this.selected);
  }

  /** Goes to the moment at which the selected operation ended. */
  #seek() {
    const completed = this.#selectedOperation()?.completed;
    if (completed) this.session.playback.explain(completed);
  }

  /**
   * Selects the operation under the pointer, or the nearest one in its lane: bars can be thin.
   * @param {MouseEvent} event
   */
  #click({ clientX, clientY, currentTarget }) {
    if (!this.recent) return;
    const { left, top } = /** @type {Element} */ (currentTarget).getBoundingClientRect();
    const { x, step } = this.#scales(this.recent);
    const client = Math.floor((clientY - top) / step) + 1;
    const distance = (/** @type {Operation} */ { startedNs, endedNs }) =>
      Math.max(
        x(startedNs ?? 0) + left - clientX,
        clientX - left - x(endedNs ?? Number.POSITIVE_INFINITY),
        0,
      );
    const lane = this.recent.operations.filter((operation) => operation.client === client);
    const [nearest] = lane.sort((a, b) => distance(a) - distance(b));
    if (nearest) this.#select(nearest);
  }

  /** @param {KeyboardEvent} event */
  #press(event) {
    if (event.key === 'Enter') this.#seek();
    const arrow = ARROWS[event.key];
    if (!arrow) return;
    // Elsewhere on the page the arrows step through time.
    event.preventDefault();
    const all = this.recent?.operations ?? [];
    const from = this.#selectedOperation();
    const to = from ? neighbour(all, from, arrow) : all[0];
    if (to) this.#select(to);
  }

  /** @param {Operations} recent */
  #scales({ fromNs, toNs, clients }) {
    const { width, height } = this.size;
    const right = width - RIGHT;
    const x = (/** @type {number} */ ns) =>
      Math.min(1, Math.max(0, (ns - fromNs) / Math.max(1, toNs - fromNs))) * right;
    const step = (height - BELOW) / Math.max(1, clients);
    const barHeight = Math.max(BAR_MIN, Math.min(BAR_MAX, step * BAR_PART));
    return { x, right, step, barHeight };
  }

  #draw() {
    const { recent, size } = this;
    const selected = this.#selectedOperation();
    const isThin = recent !== null && this.#scales(recent).barHeight < TEXT_HEIGHT;
    const canSeek = selected?.completed && selected.endedNs !== recent?.toNs;
    render(
      html`<div class="scroll">
          ${this.time.draw()}
          <p class="soft">${recent && !selected ? summary(recent) : ''}</p>
          <div class="result">${selected && recent ? this.#drawSelected(selected, recent.toNs) : nothing}</div>
          <button type="button" ?hidden=${!canSeek} @click=${() => this.#seek()}>Go to that moment</button>
          ${selected ? drawCauses(this.causes) : nothing}
        </div>
        <div class="clients">
          <svg
            class=${isThin ? 'thin' : ''}
            role="listbox"
            tabindex="0"
            aria-label="Operations of the clients"
            aria-activedescendant=${selected ? idOf(selected) : nothing}
            width=${size.width}
            height=${size.height}
            @click=${(/** @type {MouseEvent} */ event) => this.#click(event)}
            @keydown=${(/** @type {KeyboardEvent} */ event) => this.#press(event)}
          >
            ${recent && size.width > 0 ? this.#drawLanes(recent) : nothing}
          </svg>
        </div>`,
      this.root,
    );
  }

  /** @param {Operations} recent */
  #drawLanes(recent) {
    const { height } = this.size;
    const { x, right, step, barHeight } = this.#scales(recent);
    const named = Math.ceil(NAME_STEP / step);
    const lane = (/** @type {number} */ client) => {
      const y = (client - 0.5) * step;
      const isNamed = (client - 1) % named === 0;
      return svg`<path d="M0 ${y}H${right}"></path>
        <text x=${right + 10} y=${Math.max(TEXT_HEIGHT - 2, y + 4)} display=${isNamed ? nothing : 'none'}>client ${client}</text>`;
    };
    const times = ticks(recent.fromNs, recent.toNs, right / TICK_STEP).filter(
      ({ ns }) => x(ns) > TICK_STEP / 4,
    );
    const contradicted = new Set(
      recent.operations.map(({ contradicts }) => contradicts?.join('-')),
    );
    const bar = (/** @type {Operation} */ operation) => {
      const { client, shard, isWrite, status, violation, startedNs, endedNs, text } = operation;
      const left = x(startedNs ?? 0);
      const width = Math.max(BAR_WIDTH_MIN, x(endedNs ?? recent.toNs) - left - 1);
      const y = (client - 0.5) * step;
      const letters = barHeight < TEXT_HEIGHT ? 0 : (width - MARGINS) / LETTER;
      const result = violation === null ? status : 'wrong';
      const label = `client ${client}: ${text}${result === 'done' ? '' : `, ${result}`}`;
      const look = [
        `operation ${hue(shard)} ${status}`,
        isWrite && 'write',
        violation !== null && 'wrong',
        contradicted.has(keyOf(operation)) && 'contradicted',
      ];
      // An operation whose outcome is unknown may take effect at any later time.
      const tail = `M${left + width} ${y + barHeight / 2 - 3}v${TAIL + 3}H${right}`;
      return svg`<g
        id=${idOf(operation)}
        class=${look.filter(Boolean).join(' ')}
        role="option"
        aria-label=${label}
        aria-selected=${keyOf(operation) === this.selected}
      >
        <title>${label}</title>
        <path class="tail" d=${status === 'unknown' ? tail : nothing}></path>
        <rect rx="3" x=${left} y=${y - barHeight / 2} width=${width} height=${barHeight}></rect>
        <text x=${left + MARGINS / 2} y=${y + 4}>${shortText(operation, letters)}</text>
      </g>`;
    };
    return svg`
      <g class="moments">${times.map(
        ({ ns, text }) => svg`<path d="M${x(ns)} 0V${height - BELOW}"></path>
          <text x=${x(ns)} y=${height - 5}>${text}</text>`,
      )}</g>
      <g class="lanes">${Array.from({ length: recent.clients }, (_, i) => lane(i + 1))}</g>
      <g class="bars">${repeat(recent.operations, keyOf, bar)}</g>`;
  }

  /**
   * @param {Operation} operation
   * @param {number} nowNs
   */
  #drawSelected(operation, nowNs) {
    const { client, text, shard, node, status, startedNs, endedNs, attempts, violation } =
      operation;
    const took = startedNs === null ? 'a long time' : span((endedNs ?? nowNs) - startedNs);
    const { shards = [], explanations = [] } = this.view ?? {};
    const shardName = shards.find(({ id }) => id === shard)?.name;
    const reason = explanations.find(({ kind, id }) => kind === 'client' && id === client);
    const results = {
      waiting: `It has waited for ${took}. ${reason?.answer ?? ''}`,
      done: `n${node} answered for ${shardName} after ${took}${attempts > 1 ? ` and ${attempts} attempts` : ''}.`,
      failed: `It failed after ${took}, and had no effect.`,
      unknown: `It timed out after ${took}. It may have taken effect, or may still do so.`,
    };
    const value = hasKeys() ? ' A value such as c2·7 comes from operation 7 of client 2.' : '';
    return html`<h2>Client ${client}: ${text}</h2>
      <p class="bad">${violation}</p>
      <p>${results[status]}${value}</p>`;
  }
}

/**
 * Shown while no operation is selected.
 * @param {Operations} recent
 */
function summary({ operations, fromNs, toNs }) {
  if (operations.length === 0)
    return `No client sent a request in the last ${span(toNs - fromNs)}.`;
  const waiting = operations.filter(({ status }) => status === 'waiting').length;
  const ended = plural(operations.length - waiting, 'operation', 'operations');
  const wait = waiting > 0 ? `, and ${count(waiting)} still waiting` : '';
  return `${ended} completed in ${span(toNs - fromNs)}${wait}. Writes are solid, reads are outlined. Select one to see its result.`;
}

/** @param {Operation} operation */
const idOf = (operation) => `operation-${keyOf(operation)}`;

/**
 * The longest label for an operation that fits.
 * @param {Operation} operation
 * @param {number} letters
 */
function shortText({ text, key, status, isWrite }, letters) {
  const request = `${isWrite ? 'write' : 'read'}${key > 0 ? ` ${key}` : ''}`;
  const texts = [text, request, key > 0 ? String(key) : ''].map(
    (words) => words + STATUS_SIGNS[status],
  );
  return texts.find(({ length }) => length <= letters) ?? '';
}

/**
 * The next operation in the direction of an arrow.
 * @param {Operation[]} all by client, and then by time
 * @param {Operation} from
 * @param {[number, number]} arrow
 */
function neighbour(all, from, [lanes, along]) {
  if (lanes === 0) {
    const next = all[all.indexOf(from) + along];
    return next?.client === from.client ? next : undefined;
  }
  const there = all.filter(({ client }) => Math.sign(client - from.client) === lanes);
  const client = there.at(lanes > 0 ? 0 : -1)?.client;
  const lane = there.filter((operation) => operation.client === client);
  return lane.findLast(({ startedNs }) => (startedNs ?? 0) <= (from.startedNs ?? 0)) ?? lane[0];
}
