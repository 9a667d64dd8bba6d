// The Messages panel: a sequence diagram with a line for placement, each node and the clients, and time to the right.
// Picking a message or an event lists its causes and numbers them in the diagram.

import { byId, watchSize } from '../dom.js';
import { clock, count, endName, hue, nodeName, span } from '../format.js';
import { html, nothing, render, repeat, svg } from '../vendor/lit-html.js';
import { drawCauses, LoadedMoment } from './recent.js';
import { hasKeys, ticks } from './scale.js';
import { TimeWindow } from './time-window.js';

/** @import { Session } from '../session.js' */
/** @import { Activity, Cause, EventView, MessageDiagram, SentMessage, State } from '../types.d.ts' */

/** The minimum time shown before and after an activity. */
const MARGIN_NS = 5e6;
/** Room for the name of an activity, and for a time on the axis. */
const [NAME_WIDTH, TICK_WIDTH] = [56, 90];
/** Room on the right for names, and above and below the lines. */
const [RIGHT, ABOVE, BELOW] = [72, 20, 24];
/** More clients share one line. */
const CLIENT_LANES_MAX = 2;
/** If two cause numbers are closer than this, only the later one is shown. */
const NUMBER_WIDTH = 15;
/**
 * How far a message's arrow extends, along time and across nodes, and its tip. A lost or in-flight message ends between
 * the lines.
 */
const ENDS = {
  arrived: { along: 1, across: 1, tip: 'M0 0-7-3V3z' },
  lost: { along: 0.35, across: 0.35, tip: 'M-3-3 3 3M-3 3 3-3' },
  travelling: { along: 1, across: 0.6, tip: 'M0 0z' },
};

/** @param {SentMessage} message */
function endOf({ arrived, endedNs }) {
  if (arrived !== null) return ENDS.arrived;
  return endedNs === null ? ENDS.travelling : ENDS.lost;
}

export class SequenceDiagram {
  /** @param {Session} session */
  constructor(session) {
    this.session = session;
    this.root = byId('panel-messages');
    /** @type {MessageDiagram | null} */
    this.diagram = null;
    /** @type {number[]} */
    this.nodes = [];
    this.clients = 0;
    /** The causes of the picked event, earliest first. */
    /** @type {Cause[]} */
    this.causes = [];
    this.size = { width: 0, height: 0 };
    this.moment = new LoadedMoment('messages');
    this.period = new TimeWindow(() => this.#load());
    this.isLoading = false;
    this.isOutdated = false;
    this.#draw();
    const picture = /** @type {HTMLElement} */ (this.root.querySelector('.sequence'));
    this.period.attach(picture, () => this.size.width - RIGHT);
    watchSize(picture, (size) => {
      this.size = size;
      this.#draw();
    });
  }

  /** @param {State} state */
  update(state) {
    if (!this.moment.follow(state)) return;
    this.causes = [];
    this.nodes = state.view?.nodes.map(({ id }) => id) ?? [];
    this.clients = state.view?.clients.length ?? 0;
    this.period.follow(this.moment.timeNs);
  }

  /** Keeps at most one request in flight, because a drag changes the period faster than the engine answers. */
  async #load() {
    this.isOutdated = true;
    if (this.isLoading) return;
    this.isLoading = true;
    try {
      while (this.isOutdated) {
        this.isOutdated = false;
        this.diagram = await this.session.query(
          'messageDiagram',
          this.period.fromNs,
          this.period.toNs,
        );
        this.#draw();
      }
    } finally {
      this.isLoading = false;
    }
  }

  /** @param {number} event */
  async #explain(event) {
    const { runId } = this.moment;
    const causes = await this.session.query('causesOf', event);
    if (runId !== this.moment.runId) return;
    this.causes = causes.reverse();
    this.#draw();
  }

  #draw() {
    const { diagram, size, causes } = this;
    render(
      html`<div class="scroll">
          ${this.period.draw()}
          ${diagram ? this.#drawNotes(diagram) : nothing}
          ${drawCauses(causes)}
        </div>
        <div class="sequence">
          <svg role="group" aria-label="Messages" width=${size.width} height=${size.height}>
            ${diagram && size.width > 0 ? this.#drawDiagram(diagram) : nothing}
          </svg>
        </div>`,
      this.root,
    );
  }

  /** @param {MessageDiagram} diagram */
  #drawNotes({ fromNs, messages, folded, completeFromNs }) {
    const isComplete = completeFromNs <= fromNs;
    if (isComplete && messages.length + folded === 0)
      return html`<p class="soft">Nothing was sent.</p>`;
    // The diagram may still show an earlier period.
    const { period } = this;
    const goBack = () =>
      this.session.playback.seek(period.toNs < period.nowNs ? period.toNs : completeFromNs);
    return html`<p class="soft">
        Select a line or a dot to see what caused it, or a name to zoom to it.
        ${folded > 0 ? `${count(folded)} heartbeats, entries, requests of clients and their replies are hidden.` : nothing}
      </p>
      <p class="soft" ?hidden=${isComplete}>
        Messages before ${clock(completeFromNs)} are not shown.
        <button type="button" @click=${goBack}>Go back to see them</button>
      </p>`;
  }

  /**
   * Elections, splits and snapshots, as bars on the lines of their nodes.
   * @param {Activity[]} activities
   * @param {(ns: number) => number} x
   * @param {(node: number) => number} y
   */
  #drawActivities(activities, x, y) {
    const { period, size } = this;
    const right = size.width - RIGHT;
    /** For each node, where its last name ends. */
    /** @type {Map<number, number>} */
    const taken = new Map();
    return activities.map(({ kind, node, shard, fromNs, toNs }) => {
      const lengthNs = (toNs ?? period.nowNs) - fromNs;
      const [start, end] = [Math.max(0, x(fromNs)), Math.min(right, x(fromNs + lengthNs))];
      const name = `${kind} on ${nodeName(node)}, ${span(lengthNs)}${toNs === null ? ' so far' : ''}`;
      const nameX = Math.min(start + NUMBER_WIDTH, right - NAME_WIDTH);
      const hasRoom = nameX >= (taken.get(node) ?? 0);
      if (hasRoom) taken.set(node, nameX + NAME_WIDTH);
      const marginNs = Math.max(lengthNs, MARGIN_NS);
      const zoom = () => period.show(lengthNs + 2 * marginNs, fromNs + lengthNs + marginNs);
      const press = (/** @type {KeyboardEvent} */ { key }) => key === 'Enter' && zoom();
      return svg`<g class="activity ${hue(shard)}" role="button" tabindex="0" aria-label=${name} @click=${zoom} @keydown=${press}>
        <title>${name}</title>
        <rect x=${start} y=${y(node) - 6} width=${Math.max(3, end - start)} height="12" rx="3"></rect>
        <text x=${nameX} y=${y(node) - 9}>${hasRoom ? kind : nothing}</text>
      </g>`;
    });
  }

  /**
   * The names of the lines, from the top down.
   * @param {SentMessage[]} messages
   */
  #lanes(messages) {
    const hasClients = hasKeys() || messages.some(({ from }) => from[0] === 'c');
    const own = Array.from({ length: hasClients ? this.clients : 0 }, (_, i) => `c${i + 1}`);
    const clients = own.length > CLIENT_LANES_MAX ? ['clients'] : own;
    return [...(hasKeys() ? ['placement'] : []), ...this.nodes.map((id) => `n${id}`), ...clients];
  }

  /** @param {MessageDiagram} diagram */
  #drawDiagram({ fromNs, toNs, messages, events, activities, completeFromNs }) {
    const { size, causes } = this;
    const lanes = this.#lanes(messages);
    const right = size.width - RIGHT;
    const step = (size.height - ABOVE - BELOW) / Math.max(1, lanes.length - 1);
    const x = (/** @type {number} */ ns) => ((ns - fromNs) / Math.max(1, toNs - fromNs)) * right;
    // The clients that have no line of their own share the last one.
    const yOf = (/** @type {string} */ end) =>
      ABOVE + (lanes.includes(end) ? lanes.indexOf(end) : lanes.length - 1) * step;
    const y = (/** @type {number | null} */ node) => yOf(`n${node}`);
    const at = (/** @type {{ timeNs: number, node: number | null }} */ { timeNs, node }) =>
      `translate(${x(timeNs)} ${y(node)})`;
    const isCause = new Set(causes.map(({ seq }) => seq));
    const line = (/** @type {string} */ end) =>
      svg`<path d="M0 ${yOf(end)}H${right}"></path><text x=${right + 8} y=${yOf(end) + 4}>${endName(end)}</text>`;
    const message = (/** @type {SentMessage} */ message) => {
      const { seq, arrived, kind, reply, shard, from, to, sentNs, endedNs } = message;
      const { along, across, tip } = endOf(message);
      const [startX, startY] = [x(sentNs), yOf(from)];
      const [dx, dy] = [
        (x(endedNs ?? this.period.nowNs) - startX) * along,
        (yOf(to) - startY) * across,
      ];
      const d = `M${startX} ${startY}l${dx} ${dy}`;
      const angle = (Math.atan2(dy, dx) * 180) / Math.PI;
      const look = `${reply ? ' reply' : ''}${arrived !== null && isCause.has(arrived) ? ' traced' : ''}`;
      return svg`<g class="sent-message ${hue(shard)}${look}" @click=${() => this.#explain(arrived ?? seq)}>
        <title>${kind.replace('_', '-')}${reply ? ' reply' : ''}, ${endName(from)} to ${endName(to)}</title>
        <path d=${d}></path>
        <path class="tip" d=${tip} transform="translate(${startX + dx} ${startY + dy}) rotate(${angle})"></path>
        <path class="reach" d=${d}></path>
      </g>`;
    };
    const event = (/** @type {EventView} */ event) => {
      const { seq, text, shard } = event;
      const press = (/** @type {KeyboardEvent} */ { key }) => key === 'Enter' && this.#explain(seq);
      return svg`<g
        class="mark ${hue(shard)}"
        role="button"
        tabindex="0"
        aria-label=${text}
        transform=${at(event)}
        @click=${() => this.#explain(seq)}
        @keydown=${press}
      >
        <title>${text}</title>
        <circle class="tap" r="12"></circle>
        <circle r="5"></circle>
      </g>`;
    };
    const number = (/** @type {Cause} */ cause, /** @type {number} */ i) => {
      const { timeNs, node } = cause;
      const next = causes[i + 1];
      const isCovered = next?.node === node && x(next.timeNs) - x(timeNs) < NUMBER_WIDTH;
      if (node === null || timeNs < fromNs || timeNs > toNs || isCovered) return nothing;
      return svg`<g transform=${at(cause)}><circle r="10"></circle><text text-anchor="middle" y="4">${i + 1}</text></g>`;
    };
    const times = ticks(fromNs, toNs, right / TICK_WIDTH).filter(
      ({ ns }) => x(ns) < right - NUMBER_WIDTH,
    );
    return svg`
      <rect class="missing" width=${Math.max(0, Math.min(right, x(completeFromNs)))} height=${size.height}></rect>
      <g class="times">${times.map(({ ns, text }) => svg`<path d="M${x(ns)} 0V${size.height}"></path><text x=${x(ns) + 3} y=${size.height - 3}>${text}</text>`)}</g>
      <g class="lines">${lanes.map(line)}</g>
      <svg class="ways" width=${right}>${repeat(messages, ({ seq, arrived }) => `${seq} ${arrived}`, message)}</svg>
      ${this.#drawActivities(activities, x, y)}
      <g class="marks">${repeat(events, ({ seq }) => seq, event)}</g>
      <g class="steps">${causes.map(number)}</g>`;
  }
}
