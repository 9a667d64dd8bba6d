// The dialog in which a teacher builds the logs that the classroom starts from, by clicking.

import { byId, fieldOf } from '../dom.js';
import { hue, nodeName } from '../format.js';
import { html, nothing, render } from '../vendor/lit-html.js';

/** @import { Session } from '../session.js' */

/** The terms of a node's entries, and its current term; 0 lets the engine choose it. @typedef {{ log: number[], term: number }} Start */

/** The stage draws a log of this length whole, together with a new leader's entry. */
const ENTRIES_MAX = 11;
const TERMS = [1, 2, 3, 4, 5, 6, 7, 8];

export class GivenDialog {
  /** @param {Session} session */
  constructor(session) {
    this.session = session;
    this.dialog = /** @type {HTMLDialogElement} */ (byId('given-dialog'));
    /** @type {Start[]} */
    this.nodes = [];
    /** The term that a click gives an entry. */
    this.pen = 1;
    this.hasPaperRules = false;
    this.problem = '';
  }

  /** Opens it with the start of the current run. */
  async open() {
    const [logs, hasPaperRules] = await this.session.query('startingLogs');
    this.nodes = logs.map(([log, term]) => ({ log, term }));
    [this.hasPaperRules, this.problem] = [hasPaperRules, ''];
    this.#draw();
    this.dialog.showModal();
  }

  /** @param {() => unknown} change */
  #change(change) {
    change();
    this.problem = '';
    this.#draw();
  }

  #draw() {
    const pen = (/** @type {number} */ term) =>
      html`<button type="button" class=${hue(term)} aria-label="Term ${term}" aria-pressed=${term === this.pen} @click=${() => this.#change(() => Object.assign(this, { pen: term }))}>${term}</button>`;
    const indexes = Array.from({ length: ENTRIES_MAX }, (_, i) => i + 1);
    const setRules = (/** @type {Event} */ event) => {
      this.hasPaperRules = fieldOf(event).checked;
    };
    render(
      html`<form method="dialog"><h2 id="given-title">Set the logs</h2><button type="submit" class="icon" aria-label="Close">×</button></form>
        <p>Choose a term, and click where its entries end. A second click on an entry deletes it and all after it.</p>
        <p class="pens" role="group" aria-label="The term of new entries">${TERMS.map(pen)}</p>
        <div class="scroll"><table class="given">
          <thead><tr><td></td>${indexes.map((index) => html`<th scope="col">${index}</th>`)}<th scope="col">currentTerm</th></tr></thead>
          <tbody>${this.nodes.map((node, i) => this.#drawNode(node, nodeName(i + 1), indexes))}</tbody>
        </table></div>
        <label class="check"><input type="checkbox" .checked=${this.hasPaperRules} @change=${setRules}> The paper’s rules: no pre-vote, and no leader steps down by itself</label>
        <p class="fault" role="status">${this.problem}</p>
        <p class="row"><button type="button" class="primary" @click=${() => this.#start()}>Start from here</button></p>`,
      this.dialog,
    );
  }

  /**
   * @param {Start} node
   * @param {string} name
   * @param {number[]} indexes
   */
  #drawNode(node, name, indexes) {
    const { log } = node;
    const click = (/** @type {number} */ index) => {
      if (log[index - 1] === this.pen) return log.splice(index - 1);
      while (log.length < index) log.push(this.pen);
      return log.splice(index - 1, 1, this.pen);
    };
    const cell = (/** @type {number} */ index) => {
      const term = log[index - 1];
      return html`<td><button type="button" class=${term ? hue(term) : nothing} aria-label="${name}, entry ${index}: ${term ? `term ${term}` : 'none'}" @click=${() => this.#change(() => click(index))}>${term}</button></td>`;
    };
    const setTerm = (/** @type {Event} */ event) =>
      this.#change(() => Object.assign(node, { term: Number(fieldOf(event).value) }));
    return html`<tr><th scope="row">${name}</th>${indexes.map(cell)}
      <td><input type="number" min="1" max="999" aria-label="currentTerm of ${name}" placeholder="auto" .value=${node.term ? `${node.term}` : ''} @change=${setTerm}></td></tr>`;
  }

  async #start() {
    const wrong = this.dialog.querySelector('input:invalid');
    if (wrong) {
      this.problem = `The ${wrong.ariaLabel} must be a whole number from 1 to 999, or be left empty.`;
      return this.#draw();
    }
    const lines = this.nodes.map(
      ({ log, term }, i) => `${nodeName(i + 1)} log ${log.join(' ')} ${term ? `term ${term}` : ''}`,
    );
    const isEmpty = this.nodes.every(({ log, term }) => log.length === 0 && !term);
    try {
      await this.session.runs.startFromLogs(isEmpty ? [] : lines, this.hasPaperRules);
      this.dialog.close();
    } catch (error) {
      const reason = (error instanceof Error ? error.message : `${error}`).replace(/^.*given /, '');
      this.problem = `Raft cannot reach this state. ${reason}.`;
      this.#draw();
    }
    return undefined;
  }
}
