// The dialog "Ask the cluster": who can win the next election, and can an entry be lost? The engine searches the futures
// of this moment.

import { hue, nodeName, sentenceOf } from '../format.js';
import { html, nothing, render } from '../vendor/lit-html.js';
import { judge } from './judging.js';

/** @import { Session } from '../session.js' */
/** @import { Check, StoredLog } from '../types.d.ts' */

/** The dialog shows the last entries of long logs. */
const ENTRIES_MAX = 14;

export class AskDialog {
  /** @param {Session} session */
  constructor(session) {
    this.session = session;
    this.dialog = Object.assign(document.createElement('dialog'), { id: 'ask-dialog' });
    this.dialog.setAttribute('aria-labelledby', 'ask-title');
    document.body.append(this.dialog);
    /** @type {StoredLog[]} */
    this.logs = [];
    /** The claims that have been asked, and what is known of each. */
    /** @type {Map<string, Check | undefined>} */
    this.answers = new Map();
    this.entry = '';
  }

  async open() {
    const { session } = this;
    try {
      await session.playback.pause();
      this.logs = await session.query('smallClusterLogs');
      [this.answers, this.entry] = [new Map(), ''];
      this.#draw();
      this.dialog.showModal();
      for (const claim of this.#candidates()) await this.#ask(claim);
    } catch (error) {
      session.store.set({ problem: sentenceOf(error) });
    }
  }

  #candidates() {
    return this.logs.filter((it) => it.votes).map(({ node }) => `${nodeName(node)} can win`);
  }

  /** @param {string} claim */
  async #ask(claim) {
    const { answers } = this;
    this.#draw();
    if (answers.has(claim)) return;
    answers.set(claim, undefined);
    const isOpen = () => this.dialog.open && answers === this.answers;
    await judge(this.session, [claim], ({ checks }) => answers.set(claim, checks[0]), isOpen);
    this.#draw();
  }

  /** @param {string} claim */
  #drawAnswer(claim) {
    const { truth = null, text = '', script = '' } = this.answers.get(claim) ?? {};
    if (truth === null) return html`<span class="soft">Searching…</span>`;
    if (truth !== 'true')
      return html`<span><b>${truth === 'false' ? 'No.' : 'Undecided.'}</b> ${text}</span>`;
    if (!script)
      return html`<span><b>Yes.</b> ${text} <small>The search has found no run of OpenRaft that you could play.</small></span>`;
    const play = () => this.#play(script, text);
    const moves = script.split('\n').filter((it) => it && !it.startsWith('wait'));
    return html`<span><b>Yes.</b> ${text} <small>${moves.join(' · ')}</small></span><button type="button" aria-label="Play it: ${text}" @click=${play}>Play it</button>`;
  }

  /** @param {string} claim */
  #drawAssumed(claim) {
    const assumed = this.answers.get(claim)?.assumed;
    return assumed ? html`<p class="soft" data-testid="assumed">${assumed}</p>` : nothing;
  }

  /**
   * Plays a run to its end, without the classroom's pauses.
   * @param {string} script
   * @param {string} text what it shows
   */
  async #play(script, text) {
    const { session } = this;
    const { store } = session;
    const fromNs = store.state.view?.timeNs ?? 0;
    this.dialog.close();
    store.receive(await session.query('finishScript', script));
    const endNs = store.state.headNs;
    await session.playback.seek(fromNs + 1);
    await session.playback.playTo(endNs);
    store.set({ notice: text });
  }

  #draw() {
    const last = Math.max(...this.logs.map(({ purged, terms }) => purged + terms.length));
    const length = Math.min(last, ENTRIES_MAX);
    const indexes = Array.from({ length }, (_, i) => last - length + i + 1);
    const drawLog = (/** @type {StoredLog} */ { node, purged, terms }) => {
      const cell = (/** @type {number} */ index) => {
        const term = terms[index - purged - 1];
        const claim = `entry ${index} of term ${term} can be lost`;
        const choose = async () => {
          this.entry = claim;
          await this.#ask(claim);
          this.dialog.lastElementChild?.scrollIntoView({ block: 'nearest' });
        };
        return html`<td>${term ? html`<button type="button" class=${hue(term)} aria-pressed=${claim === this.entry} aria-label="${nodeName(node)}, entry ${index} of term ${term}" @click=${choose}>${term}</button>` : nothing}</td>`;
      };
      return html`<tr><th scope="row">${nodeName(node)}</th>${indexes.map(cell)}</tr>`;
    };
    render(
      html`<form method="dialog"><h2 id="ask-title">Ask the cluster</h2><button type="submit" class="icon" aria-label="Close">×</button></form>
        <p class="soft">From this moment on, any message can be lost, and any node can time out or crash. The answers follow the rules of the Raft paper, unless they say otherwise.</p>
        <h3>Who can win?</h3>
        <ul aria-live="polite" data-testid="winners">${this.#candidates().map((it) => html`<li>${this.#drawAnswer(it)}</li>`)}</ul>
        ${this.#drawAssumed(this.#candidates()[0] ?? '')}
        <h3>Can this entry be lost?</h3>
        <div class="scroll"><table class="given"><thead><tr><td></td>${indexes.map((it) => html`<th scope="col">${it}</th>`)}</tr></thead><tbody>${this.logs.map(drawLog)}</tbody></table></div>
        <p role="status" data-testid="loss">${this.entry ? this.#drawAnswer(this.entry) : 'Choose an entry.'}</p>
        ${this.#drawAssumed(this.entry)}`,
      this.dialog,
    );
  }
}
