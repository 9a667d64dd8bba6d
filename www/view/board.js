// The picture of a lesson: the nodes with every value and their logs, the messages between them, and the client's
// requests. The engine provides all of its facts. The board replaces the scene.

import { byId, setAttribute } from '../dom.js';
import { hue } from '../format.js';
import { html, nothing, render, repeat, svg } from '../vendor/lit-html.js';
import { boardOf } from './headline.js';
import { progressOf } from './messages.js';

/** @import { Session } from '../session.js' */
/** @import { BoardItem, BoardNode, BoardReplica, State } from '../types.d.ts' */

/** The smallest font, and the steps in which a board that is too tall shrinks to it. */
const [FONT_MIN, FONT_STEP] = [9.5, 0.5];
/** The size of a board with one shard, in units of its font size. */
const [WIDTH_EM, HEIGHT_EM] = [54, 17];
/** A narrow board has a denser layout, and begins with these fonts: for three nodes, and for more. */
const [FONT_NARROW, FONT_CROWDED] = [13, 11];
/** From this ratio of width to height on, the client stands beside the nodes. */
const WIDE = 2.45;

export class Board {
  /** @param {Session} session */
  constructor(session) {
    this.session = session;
    this.root = document.createElement('section');
    Object.assign(this.root, {
      className: 'board',
      hidden: true,
      ariaLabel: 'Nodes and client',
    });
    byId('scene').prepend(this.root);
    this.font = 0;
    /** The run and the requests and nodes for which the font was chosen. */
    this.fitted = { runId: 0, content: '' };
    new ResizeObserver(() => {
      this.#fit(true);
      session.store.changed();
    }).observe(this.root);
  }

  /** @param {State} state */
  update(state) {
    const board = boardOf(state);
    this.root.hidden = !board;
    // In a very small frame it scrolls, also by keyboard.
    setAttribute(this.root, 'tabindex', board && '0');
    if (!board) return render(nothing, this.root);
    // The nodes on each side of a partition move together.
    const sides = state.sceneDetails?.sides.map(({ nodes }) => nodes) ?? [];
    const order = sides.length > 0 ? sides.flat() : board.nodes.map(({ id }) => id);
    const nodes = board.nodes.toSorted((a, b) => order.indexOf(a.id) - order.indexOf(b.id));
    const hasWall = (/** @type {number} */ id) => sides.slice(1).some(([first]) => first === id);
    render(
      html`<div class="machines">${repeat(
        nodes,
        ({ id }) => id,
        (node) => this.#drawNode(node, hasWall(node.id), state),
      )}</div>
        ${drawMessages(board.messages, order, state, this.root.classList.contains('is-wide'))}
        <div class="requests box">
          <p><b>client</b> <span class="routes">${board.routes}</span></p>
          <ol>${board.requests.map(drawRequest)}</ol>
          ${state.isRunningScript ? nothing : this.#drawButtons(board.nextWrite)}
        </div>`,
      this.root,
    );
    const { runId } = state;
    const content = JSON.stringify([
      board.nodes,
      board.requests.map(({ cell }) => cell),
      state.isRunningScript,
    ]);
    const isNew = runId !== this.fitted.runId;
    if (isNew || content !== this.fitted.content) this.#fit(isNew);
    this.fitted = { runId, content };
    return undefined;
  }

  /**
   * Chooses the font size. During a run it only shrinks, so that the picture stays calm.
   * @param {boolean} mayGrow
   */
  #fit(mayGrow) {
    const { root } = this;
    if (root.hidden) return;
    if (mayGrow) {
      const { clientWidth: width, clientHeight: height } = root;
      const isWide = root.classList.toggle('is-wide', width > height * WIDE);
      const isCrowded = root.querySelectorAll('.machine').length > 3;
      const widthEm = WIDTH_EM * (isWide ? 1.15 : 1) * (isCrowded ? 1.1 : 1);
      this.font = Math.max(
        Math.min(width / widthEm, height / HEIGHT_EM),
        isCrowded ? FONT_CROWDED : FONT_NARROW,
      );
    }
    for (; ; this.font -= FONT_STEP) {
      root.style.fontSize = `${this.font}px`;
      if (root.scrollHeight <= root.clientHeight || this.font - FONT_STEP < FONT_MIN) return;
    }
  }

  /** @param {[number, number]} write */
  #drawButtons([key, value]) {
    const { session } = this;
    return html`<p class="by-hand">
      <button type="button" @click=${() => session.submitAndAnswer({ type: 'write', key, value })}>Write ${value}</button>
      <button type="button" @click=${() => session.submitAndAnswer({ type: 'read', key })}>Read key ${key}</button>
    </p>`;
  }

  /**
   * @param {BoardNode} node
   * @param {boolean} hasWall
   * @param {State} state
   */
  #drawNode(
    { id, faults, hasRestarted, lostInCrash, remarks, replicas },
    hasWall,
    { view, commentary },
  ) {
    const lostKeys = commentary?.board?.lostKeys ?? [];
    const isDown = view?.nodes[id - 1]?.status === 'down';
    const label = `${isDown ? 'Restart' : 'Crash'} n${id}`;
    const toggle = () =>
      this.session.submitAndAnswer({ type: isDown ? 'restart' : 'crash', node: id });
    const lost = html`<p class="lost box">keys ${lostKeys[0]}–${lostKeys.at(-1)}: in no shard</p>`;
    return html`<div class="machine box ${isDown ? 'is-down' : ''} ${hasWall ? 'has-wall' : ''}" data-node="n${id}">
      <p class="head">
        <b>n${id}</b>
        ${faults.length > 0 ? html`<em>${faults.join(', ')}</em>` : html`<span class="soft">${hasRestarted ? 'restarted' : ''}</span>`}
        <button type="button" aria-label=${label} title=${label} @click=${toggle}><svg viewBox="0 0 14 14" aria-hidden="true"><path class="stroke" d="M7 1v6M4 3.500a5 5 0 1 0 6 0"/></svg></button>
      </p>
      ${replicas.length > 0 ? replicas.map(drawReplica) : html`<p class="soft">no replica</p>`}
      ${lostInCrash ? html`<small class="remark"><em>${lostInCrash}</em> was only in memory at the crash</small>` : nothing}
      ${remarks.map((it) => html`<small class="remark">${it}</small>`)}
      ${lostKeys.length > 0 ? lost : nothing}
    </div>`;
  }
}

/** @param {BoardReplica} replica */
function drawReplica({ shard, title, facts, keys, log }) {
  const drawKey = (/** @type {BoardItem} */ { name, cell, note }) =>
    html`<li><small><span>key </span>${name}</small><b class="fact is-${cell.look}">${cell.text}</b></li>${note ? html`<li><em>${note}</em></li>` : nothing}`;
  const drawEntry = (/** @type {BoardItem} */ { name, cell }) =>
    html`<li class="fact is-${cell.look}"><span>${name}</span> <small>${cell.text}</small></li>`;
  return html`<div class="copy box ${hue(shard)}">
    <p><b>${title}</b> ${facts.map((fact) => html`<small>${fact}</small> `)}</p>
    <ul class="values" aria-label="Values">${keys.map(drawKey)}</ul>
    ${log.length > 0 ? html`<small class="log-title" aria-hidden="true">log</small><ol class="log-end" aria-label="Log">${log.map(drawEntry)}</ol>` : nothing}
  </div>`;
}

/** @param {BoardItem} request */
function drawRequest({ name, cell, note }) {
  return html`<li class="is-${cell.look}"><span>${name}</span> <b>${cell.text}</b> <small>${note}</small></li>`;
}

/**
 * The lane between the nodes and the client. Its coordinates are percentages.
 * @param {[number, string][]} messages
 * @param {number[]} order the nodes from left to right
 * @param {State} state
 * @param {boolean} isWide whether the client is at its right end
 */
function drawMessages(messages, order, state, isWide) {
  const endOf = (/** @type {string} */ name) => {
    const place = order.findIndex((node) => name === `n${node}`);
    return place < 0
      ? { x: isWide ? 100 : 50, y: isWide ? 80 : 100 }
      : { x: ((place + 0.5) / order.length) * 100, y: 0 };
  };
  const flights = messages.flatMap(([id, text]) => {
    const message = state.view?.messages.find((it) => it.id === id);
    if (!message) return [];
    const [from, to] = [endOf(message.from), endOf(message.to)];
    // A longer way between two nodes dips deeper, so that the labels do not meet.
    const dip = from.y === to.y ? Math.min(160, Math.abs(to.x - from.x) * 3.2 - 55) : 50;
    const bend = Math.max(50, dip);
    // A label stays clear of the boxes at its ends.
    const t = 0.25 + progressOf(message, state) / 2;
    const x = from.x + (to.x - from.x) * t;
    const y = (1 - t) ** 2 * from.y + 2 * t * (1 - t) * bend + t ** 2 * to.y;
    const path = `M${from.x} ${from.y}Q${(from.x + to.x) / 2} ${bend} ${to.x} ${to.y}`;
    const words =
      from.y !== to.y
        ? `${from.y > 0 ? '↑' : '↓'} ${text}`
        : from.x < to.x
          ? `${text} →`
          : `← ${text}`;
    return [
      { path, label: html`<span class="box" .style=${`left: ${x}%; top: ${y}%`}>${words}</span>` },
    ];
  });
  return html`<div class="lane" aria-hidden="true">
    <svg viewBox="0 0 100 100" preserveAspectRatio="none">${flights.map(({ path }) => svg`<path d=${path}></path>`)}</svg>
    ${flights.map(({ label }) => label)}
  </div>`;
}
