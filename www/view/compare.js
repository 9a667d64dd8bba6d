// The Compare panel: this run beside a branch, the same scenario with another seed, or a saved run. The outages of both on one time
// scale, and the differences as a table.

import { byId, fieldOf, watchSize } from '../dom.js';
import { ReplayWorkers } from '../engine/replays.js';
import { clock, hue, sentenceOf, span } from '../format.js';
import { readText } from '../text-file.js';
import { html, nothing, render, svg } from '../vendor/lit-html.js';
import { describeOutcome } from './branches.js';
import { hasKeys } from './scale.js';
import { table } from './table.js';

/** @import { Session } from '../session.js' */
/** @import { Store } from '../state.js' */
/** @import { Branch, ComparedEvent, Comparison, State } from '../types.d.ts' */

/** Height of a lane, the room above or below it for its name, and the gap between the two lanes. */
const [LANE, NAME, GAP] = [18, 20, 4];
/** The fraction of the width that shows the time before the first difference. */
const BEFORE = 0.08;
/** Gaps wider than this are labelled with their duration. */
const GAP_LABEL_WIDTH = 44;
/** While the run plays, wall time between two comparisons. */
const COMPARE_EVERY_MS = 500;

export class Compare {
  /**
   * @param {Store} store
   * @param {Session} session
   */
  constructor(store, session) {
    this.store = store;
    this.session = session;
    this.workers = new ReplayWorkers();
    this.root = byId('panel-compare');
    /** @type {Branch[]} */
    this.branches = [];
    /** The id of the branch that the user chose. */
    this.branchId = -1;
    /** A run that is not a branch: its name, and the summary that another worker computed. */
    /** @type {{ name: string, summary: string } | null} */
    this.other = null;
    /** The name of the run that a worker is still running. */
    this.running = '';
    /** @type {Comparison | null} */
    this.difference = null;
    /** The run's step count at the last comparison, and the wall time of that comparison. */
    this.steps = 0;
    this.comparedMs = 0;
    this.lastSeed = 0n;
    this.runId = 0;
    this.size = { width: 0, height: 0 };
    this.#draw();
    watchSize(/** @type {Element} */ (this.root.querySelector('.beside')), (size) => {
      this.size = size;
      this.#draw();
    });
  }

  /** @param {State} state */
  update({ tab, branches, difference, view, runId }) {
    if (runId !== this.runId) {
      this.runId = runId;
      this.workers.cancel();
      [this.other, this.running, this.branchId, this.lastSeed] = [null, '', -1, 0n];
    }
    if (tab !== 'compare' || !view) return;
    const nowMs = performance.now();
    if (view.steps !== this.steps && nowMs - this.comparedMs > COMPARE_EVERY_MS) {
      [this.steps, this.comparedMs] = [view.steps, nowMs];
      this.#compare();
    }
    if (branches === this.branches && difference === this.difference) return;
    const isOther = branches.length !== this.branches.length;
    [this.branches, this.difference] = [branches, difference];
    if (isOther) this.#choose(this.branchId);
    this.#draw();
  }

  /** The branches available for comparison, and the chosen one. */
  #choices() {
    const others = this.branches.filter(({ current }) => !current);
    return { others, chosen: others.find(({ id }) => id === this.branchId) ?? others[0] };
  }

  /** @param {number} branchId */
  #choose(branchId) {
    this.branchId = branchId;
    this.other = null;
    this.#compare();
  }

  #compare() {
    if (this.other) return this.session.branches.compareWithSummary(this.other.summary);
    return this.session.branches.compareWith(this.#choices().chosen?.id ?? null);
  }

  async #compareWithAnotherSeed() {
    const own = BigInt(this.store.state.view?.seed ?? 0);
    this.lastSeed = (this.lastSeed > own ? this.lastSeed : own) + 1n;
    const seed = String(this.lastSeed);
    await this.#compareWith(`seed ${seed}`, async () => {
      const { plan } = await this.workers.waitFor(this.session.query('replaySource'));
      return this.workers.call('summaryWithSeed', plan, seed);
    });
  }

  /** @param {HTMLInputElement} input */
  async #compareWithFile(input) {
    const file = input.files?.[0];
    // So that the same file can be chosen again.
    input.value = '';
    if (!file) return;
    await this.#compareWith(file.name, async () => {
      const recording = await this.workers.waitFor(readText(file));
      await this.workers.call('openRecording', recording, { at: null });
      return this.workers.call('summary');
    });
  }

  /**
   * @param {string} name
   * @param {() => Promise<string>} summarize runs it in another worker
   */
  async #compareWith(name, summarize) {
    this.running = name;
    this.#draw();
    try {
      const summary = await this.workers.during(summarize);
      this.other = { name, summary };
      await this.#compare();
    } catch (error) {
      this.store.set({ problem: sentenceOf(error) });
    }
    this.running = '';
    this.#draw();
  }

  #draw() {
    const { difference, running, size } = this;
    const { others, chosen } = this.#choices();
    const name = this.other?.name ?? chosen?.name ?? '';
    const [here, there] = difference?.results ?? [];
    const outcomes =
      here && there ? `Here: ${describeOutcome(here)}. There: ${describeOutcome(there)}.` : '';
    const { view } = this.store.state;
    const ranges = (difference?.ranges ?? []).map(({ first, last, unwritableNs }) => ({
      cells: [
        view && hasKeys() ? `${first}–${last}` : 'the group',
        ...unwritableNs.map((ns, i) =>
          ns > 0 ? span(ns) : hasMore(difference, i) ? 'not yet' : 'never',
        ),
      ],
    }));
    const same = `Identical to ${name}, up to the last event.`;
    const hint =
      'Go back in time and give a different command to create a branch, or compare with another seed.';
    const rows = difference ? knownRows(difference) : [];
    const openFile = (/** @type {Event} */ { currentTarget }) => {
      const button = /** @type {HTMLElement} */ (currentTarget);
      /** @type {HTMLInputElement} */ (button.nextElementSibling).click();
    };
    render(
      html`<div class="scroll" tabindex="0">
          <p ?hidden=${others.length === 0}>
            Compare this branch with
            <select
              aria-label="Branch to compare with"
              @change=${(/** @type {Event} */ event) => this.#choose(Number(fieldOf(event).value))}
            >
              ${others.map((branch) => html`<option value=${branch.id} .selected=${branch === chosen}>${branch.name}</option>`)}
            </select>
          </p>
          <p class="row">
            <button type="button" @click=${() => this.#compareWithAnotherSeed()}>Another seed</button>
            <button type="button" @click=${openFile}>A saved run</button>
            <input
              type="file"
              hidden
              @change=${(/** @type {Event} */ event) => this.#compareWithFile(fieldOf(event))}
            />
          </p>
          <p role="status">${running ? `Running ${running} …` : outcomes}</p>
          ${ranges.length > 0 ? html`<div class="numbers">${table('Unavailable for', ['keys', 'here', 'there'], ranges, '')}</div>` : nothing}
        </div>
        <div class="differences">
          <div class="beside" ?hidden=${!difference?.gaps.flat().length}>
            <svg aria-hidden="true" width=${size.width} height=${2 * (LANE + NAME) + GAP}>
              ${difference && size.width > 0 ? this.#drawLanes(difference, rows, name) : nothing}
            </svg>
          </div>
          <div class="numbers scroll" tabindex="0">${difference ? table('Differences', ['what happened', 'here', 'there'], rows.map(tableRow), same) : hint}</div>
        </div>`,
      this.root,
    );
  }

  /**
   * @param {Comparison} difference
   * @param {ComparedEvent[]} rows
   * @param {string} name of the other run
   */
  #drawLanes({ gaps, endsNs }, rows, name) {
    const { width } = this.size;
    const endNs = Math.max(...endsNs);
    const times = rows.flatMap(({ atNs }) => atNs.filter((at) => at !== null));
    const divergedNs = Math.min(endNs, ...times);
    // Runs with different seeds differ from the start, so the picture begins at the first outage.
    const outages = gaps.flat().filter(([, to]) => to > divergedNs);
    const firstNs = Math.min(
      outages.length > 0 ? endNs : divergedNs,
      ...outages.map(([from]) => from),
    );
    const fromNs = Math.max(0, firstNs - (endNs - firstNs) * BEFORE);
    const x = (/** @type {number} */ ns) =>
      ((ns - fromNs) / Math.max(1, endNs - fromNs)) * (width - 2);
    const below = NAME + LANE + GAP;
    return svg`
      ${drawLane('this run', NAME - 6, NAME, x, endsNs[0], gaps[0])}
      ${drawLane(name, below + LANE + NAME - 6, below, x, endsNs[1], gaps[1])}`;
  }
}

/**
 * Whether a run ends before the other one, and so may still reach the same events.
 * @param {Comparison | null} difference
 * @param {number} i
 */
function hasMore(difference, i) {
  const [endNs, otherEndNs] = [difference?.endsNs[i] ?? 0, difference?.endsNs[1 - i] ?? 0];
  return endNs < otherEndNs;
}

/**
 * The lane of a run, with its write outages.
 * @param {string} name
 * @param {number} nameY
 * @param {number} top
 * @param {(ns: number) => number} x
 * @param {number} endNs
 * @param {[number, number][]} gaps
 */
function drawLane(name, nameY, top, x, endNs, gaps) {
  const gap = (/** @type {[number, number]} */ [fromNs, toNs]) => {
    const left = Math.max(0, x(fromNs));
    const width = Math.max(1.5, x(toNs) - left);
    return svg`<rect x=${left} y=${top} width=${width} height=${LANE}></rect>
      <text x=${left + 6} y=${top + LANE - 5}>${width > GAP_LABEL_WIDTH ? span(toNs - fromNs) : ''}</text>`;
  };
  return svg`<text x="0" y=${nameY}>${name}</text>
    <rect class="band" y=${top} width=${Math.max(0, x(endNs))} height=${LANE}></rect>
    <g class="shut">${gaps.filter(([, toNs]) => x(toNs) > 0).map(gap)}</g>`;
}

/**
 * The differences, without the longer run's events after the end of the shorter one, which may still reach them. That
 * includes events exactly at the other run's end: it may have stopped just before them.
 * @param {Comparison} difference
 */
function knownRows({ rows, endsNs: [hereEndNs, thereEndNs] }) {
  return rows.flatMap(separate).filter(({ atNs: [hereNs, thereNs] }) => {
    if (hereNs !== null && thereNs !== null) return true;
    const isAtItsEnd = thereNs === null && hereNs === thereEndNs;
    return (hereNs ?? 0) <= thereEndNs && (thereNs ?? 0) <= hereEndNs && !isAtItsEnd;
  });
}

/**
 * The engine pairs events with the same name, node and shard, such as "n2 leads" here and "n2 follows" there. Splits
 * such a pair into two rows.
 * @param {ComparedEvent} row
 * @returns {ComparedEvent[]}
 */
function separate(row) {
  const { atNs, texts } = row;
  if (atNs.includes(null) || texts[0] === texts[1]) return [row];
  return [
    { ...row, atNs: [atNs[0], null], texts: [texts[0], ''] },
    { ...row, atNs: [null, atNs[1]], texts: ['', texts[1]] },
  ];
}

/** @param {ComparedEvent} row */
function tableRow({ atNs, texts, shard }) {
  const times = atNs.map((at) => (at === null ? '–' : clock(at)));
  return { hue: shard === null ? '' : hue(shard), cells: [texts[0] || texts[1], ...times] };
}
