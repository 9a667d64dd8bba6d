// The Report panel: the impact, what happened, what caused it, and what would have helped. The engine writes it.
// Finding the causes takes replays with other seeds, so it happens only on request.

import { copy } from '../clipboard.js';
import { save } from '../controls/files.js';
import { byId } from '../dom.js';
import { embeddedReport } from '../engine/embedded.js';
import { addToSeed, ReplayWorkers } from '../engine/replays.js';
import { clock, sentenceOf } from '../format.js';
import { html, nothing, render } from '../vendor/lit-html.js';
import { drawSettings } from './settings.js';

/** @import { Session } from '../session.js' */
/** @import { Store } from '../state.js' */
/** @import { Countermeasure, IncidentReport, ReplayFindings, ReportSection, Setting, State } from '../types.d.ts' */

/** The number of seeds with which each change is tried. */
const SEEDS = 10;
/** While the run plays, wall time between two reports. */
const EVERY_MS = 1_000;

/** A table with more columns takes the whole width. */
const COLUMNS_MAX = 5;

const NO_CAUSE =
  'This run has no outage, long wait, failed operation or violation, or no command that could be its cause.';

/** @type {ReplayFindings} */
const NO_FINDINGS = { causes: '', preventions: [] };

export class ReportPanel {
  /**
   * @param {Store} store
   * @param {Session} session
   */
  constructor(store, session) {
    this.store = store;
    this.session = session;
    this.workers = new ReplayWorkers();
    this.root = byId('panel-report');
    /** @type {IncidentReport | null} */
    this.report = null;
    this.findings = NO_FINDINGS;
    /** The progress message of the replays; '' if none are running. */
    this.work = '';
    /** Whether the search for causes and for what would have helped is complete. */
    this.hasSearched = false;
    /** @type {Setting[]} */
    this.settings = [];
    /** The run and the step that the report is about, and when it was written. */
    this.of = '';
    this.writtenMs = 0;
    /** The last report with findings. It stays on screen while the reader looks at the past of its run. */
    /** @type {({ history: string, timeNs: number } & Pick<ReportPanel, 'report' | 'findings' | 'hasSearched'>) | null} */
    this.kept = null;
    /** Says so if the report is about a later moment. */
    this.note = '';
  }

  /** @param {State} state */
  update({ tab, view, runId, playing, headNs }) {
    if (tab !== 'report' || !view) return;
    const of = `${runId} ${view.steps}`;
    const isEarly = playing && performance.now() < this.writtenMs + EVERY_MS;
    if (of === this.of || isEarly) return;
    this.of = of;
    this.writtenMs = performance.now();
    this.#cancel();
    this.#renew(view.timeNs, headNs);
  }

  /**
   * @param {number} timeNs
   * @param {number} headNs
   */
  async #renew(timeNs, headNs) {
    const { of, kept } = this;
    const holds =
      kept &&
      timeNs <= kept.timeNs &&
      kept.timeNs <= headNs &&
      kept.history === (await this.#history());
    if (of !== this.of) return undefined;
    this.note =
      holds && timeNs < kept.timeNs
        ? `This report describes the run up to ${clock(kept.timeNs)}.`
        : '';
    [this.findings, this.hasSearched] = holds
      ? [kept.findings, kept.hasSearched]
      : [NO_FINDINGS, false];
    if (!holds) return this.#write();
    this.report = kept.report;
    return this.#draw();
  }

  /** What the findings depend on: the options of the run, and the commands of its branch. */
  async #history() {
    const { options, commands } = JSON.parse(await this.session.query('recording'));
    return JSON.stringify([options, commands]);
  }

  async #write() {
    const { of } = this;
    if (!this.store.state.source.takesCommands) {
      this.report = embeddedReport();
      return this.#draw();
    }
    try {
      const report = await this.session.query(
        'incidentReport',
        this.findings,
        location.href.split(/[?#]/, 1).join(),
      );
      const settings = await this.session.query('settings');
      if (of === this.of) [this.report, this.settings] = [report, settings];
    } catch (error) {
      this.store.set({ problem: sentenceOf(error) });
    }
    this.#draw();
  }

  #cancel() {
    this.workers.cancel();
    this.work = '';
  }

  /**
   * Pauses the run, and replays it in other workers.
   * @param {(plan: string, seed: string) => Promise<void>} work
   */
  async #replay(work) {
    await this.session.playback.pause();
    const { view, runId } = this.store.state;
    if (!view) return;
    this.of = `${runId} ${view.steps}`;
    this.store.set({ problem: '' });
    this.#show('Replaying the run');
    try {
      await this.workers.during(async () => {
        const { plan } = await this.workers.waitFor(this.session.query('replaySource'));
        const history = await this.workers.waitFor(this.#history());
        await work(plan, view.seed);
        const { report, findings, hasSearched } = this;
        this.kept = { history, timeNs: view.timeNs, report, findings, hasSearched };
      });
    } catch (error) {
      this.store.set({ problem: sentenceOf(error) });
    }
    this.#show('');
  }

  /** @param {string} work */
  #show(work) {
    this.work = work;
    this.#draw();
  }

  #findCauses() {
    return this.#replay(async (plan, seed) => {
      const causes =
        this.findings.causes ||
        (await this.workers.searchCauses(plan, seed, (replays) =>
          this.#show(`Replaying without some commands: ${replays} runs so far`),
        ));
      this.findings = { ...this.findings, causes };
      await this.workers.waitFor(this.#write());
      if (causes) await this.#compare(plan, seed, await this.workers.call('countermeasures', plan));
      this.hasSearched = true;
    });
  }

  /** @param {Countermeasure} measure */
  #try(measure) {
    return this.#replay(async (plan, seed) => {
      if (measure.change === '')
        throw new Error('These are the settings of this run: change one first.');
      // Validate the change before the first replay.
      await this.workers.call('changePlan', plan, measure.change);
      await this.#compare(plan, seed, [measure]);
      this.root.querySelector('.wide')?.scrollIntoView({ block: 'nearest' });
    });
  }

  /**
   * Adds a row for each change to the report.
   * @param {string} plan
   * @param {string} seed
   * @param {Countermeasure[]} measures
   */
  async #compare(plan, seed, measures) {
    const seeds = Array.from({ length: SEEDS }, (_, i) => addToSeed(seed, i));
    const tried = await this.workers.tryPreventions(plan, measures, seeds, (replays) =>
      this.#show(
        `Testing what could have prevented it: ${replays} of ${SEEDS * (measures.length + 1)} runs`,
      ),
    );
    const { causes, preventions } = this.findings;
    const others = preventions.filter(({ measure }) =>
      measures.every(({ change }) => change !== measure.change),
    );
    this.findings = { causes, preventions: [...others, ...tried] };
    await this.workers.waitFor(this.#write());
  }

  /** @param {IncidentReport} report */
  #save(report) {
    save(new Blob([report.html]), `shardscope-report-${this.store.state.view?.seed}.html`);
  }

  #draw() {
    const { report, work, findings } = this;
    if (!report) return;
    const stop = () => {
      this.#cancel();
      this.#draw();
    };
    /** @type {(text: string, what: string) => () => Promise<void>} */
    const copying = (text, what) => async () => {
      if (await copy(text)) this.store.set({ notice: `${what} copied` });
    };
    const tests = report.sections
      .map(({ code }) => code)
      .filter((code) => code.startsWith('#[test]'));
    const canFind = work === '' && !this.hasSearched && this.store.state.source.takesCommands;
    const find = html`<button type="button" class="primary" ?hidden=${!canFind} @click=${() => this.#findCauses()}>Find the cause</button>`;
    render(
      html`<h2>${report.title}</h2>
        <p class="row">
          ${find}
          <button type="button" ?hidden=${work === ''} @click=${stop}>Cancel</button>
          <button type="button" @click=${copying(report.markdown, 'Report')}>Copy as Markdown</button>
          <button type="button" @click=${() => this.#save(report)}>Save as a page</button>
          <button type="button" ?hidden=${tests.length === 0} @click=${copying(tests.join('\n'), 'Test')}>Copy the test for your application</button>
        </p>
        <details ?hidden=${this.settings.length === 0}>
          <summary>Try other settings</summary>
          ${drawSettings(this.settings, (measure) => this.#try(measure))}
        </details>
        <p class="soft" role="status">${work === '' ? (this.hasSearched && !findings.causes ? NO_CAUSE : this.note) : `${work}.`}</p>
        <div class="sections">${report.sections.map(drawSection)}</div>`,
      this.root,
    );
  }
}

/** @param {ReportSection} section */
function drawSection({ heading, text, table, picture, code }) {
  const [heads = [], ...rows] = table;
  return html`<section class=${heads.length > COLUMNS_MAX ? 'wide' : nothing}>
    <h3>${heading}</h3>
    ${text.map((sentence) => html`<p>${sentence}</p>`)}
    ${picture ? drawPicture(picture) : nothing}
    ${
      rows.length > 0
        ? html`<div class="scroll" tabindex="0" role="group" aria-label=${heading}><table>
            <thead><tr>${heads.map((head) => html`<th scope="col">${head}</th>`)}</tr></thead>
            <tbody>${rows.map(([name, ...cells]) => html`<tr><th scope="row">${name}</th>${cells.map((cell) => html`<td>${cell}</td>`)}</tr>`)}</tbody>
          </table></div>`
        : nothing
    }
    ${code ? html`<pre class="scroll" tabindex="0" aria-label=${heading}>${code}</pre>` : nothing}
  </section>`;
}

/** @param {string} picture the engine's own SVG, in which text of users is escaped */
function drawPicture(picture) {
  const { documentElement } = new DOMParser().parseFromString(picture, 'image/svg+xml');
  documentElement.setAttribute('aria-hidden', 'true');
  return document.importNode(documentElement, true);
}
