// Replays a run with other seeds in separate workers, so that the page's run can continue. Outcomes arrive one by one. The engine computes
// statistics from them.

import { EngineClient } from './client.js';
import { engineSource } from './download.js';

/** @import { Call, ChangedReplay, Countermeasure, DecisionSearch, MeasuredReplay, Prevention, SeekTarget, Question, Replay, ReplayFrom, ReplayRequest } from '../types.d.ts' */

/** A worker for each core, because the page and its run need little time. */
export const WORKERS = Math.max(1, Math.min(4, navigator.hardwareConcurrency || 2));
/** How many replays from the same moment a worker runs in one batch, to amortize the seek to that moment. */
const BATCH = 4;

export class ReplayWorkers {
  constructor() {
    /** @type {EngineClient[]} */
    this.workers = [];
    /** Counts cancellations. */
    this.cancellations = 0;
    /** Makes a call to one of the workers. */
    /** @type {Call} */
    this.call = (name, ...args) =>
      this.#open(1).then(([worker]) => /** @type {EngineClient} */ (worker).call(name, ...args));
  }

  /**
   * Runs `work`, and then terminates the workers. Cancels earlier work, whose promises then never settle.
   * @template T
   * @param {() => Promise<T>} work
   */
  async during(work) {
    this.cancel();
    try {
      return await work();
    } finally {
      this.cancel();
    }
  }

  /**
   * Awaits a promise that does not come from these workers. Like theirs, the returned promise never settles once the
   * work is cancelled.
   * @template T
   * @param {Promise<T>} answer
   */
  async waitFor(answer) {
    const { cancellations } = this;
    await answer.catch(() => {});
    if (cancellations !== this.cancellations) await new Promise(() => {});
    return answer;
  }

  /**
   * Replays a plan from its start, once for each seed.
   * @param {string} plan
   * @param {string[]} seeds
   * @param {(replay: Replay) => void} onReplay
   */
  replayAll(plan, seeds, onReplay) {
    return this.#replay(seeds, onReplay, (worker, seed) =>
      worker.call('outcomeWithSeed', plan, seed),
    );
  }

  /**
   * Replays the rest of a recording from a moment on, once for each seed offset.
   * @param {string} recording
   * @param {string} plan
   * @param {SeekTarget} from
   * @param {string[]} seedOffsets `0` keeps the recording's own seed
   * @param {(replay: Replay) => void} onReplay
   */
  replayRest(recording, plan, from, seedOffsets, onReplay) {
    return this.#replay(seedOffsets, onReplay, (worker, seedOffset) =>
      worker.call('outcomeFrom', recording, plan, from, Number(seedOffset)),
    );
  }

  /**
   * Searches for the moment after which the outcome of a recording was fixed.
   * @param {string} recording
   * @param {string} plan
   * @param {string} seed
   * @param {Question} question
   * @param {(search: DecisionSearch) => void} onProgress
   * @returns {Promise<boolean>} whether the run has that outcome
   */
  async searchDecision(recording, plan, seed, question, onProgress) {
    const workers = await this.#open(WORKERS);
    const [first] = workers;
    if (!first) return false;
    await first.call('readRecording', recording);
    let search = await first.call('startDecisionSearch', question);
    if (!search) return false;
    while (search.requests.length > 0) {
      const batches = search.requests.flatMap(splitIntoBatches);
      /** @type {ReplayFrom[]} */
      const replays = [];
      const work = async (/** @type {EngineClient} */ worker) => {
        for (let batch = batches.shift(); batch; batch = batches.shift()) {
          const { atNs, firstSeedOffset, count } = batch;
          for (let offset = firstSeedOffset; offset < firstSeedOffset + count; offset += 1) {
            const outcome = await (atNs === null
              ? worker.call('outcomeWithSeed', plan, addToSeed(seed, offset))
              : worker.call('outcomeFrom', recording, plan, { to: 'time', at: atNs }, offset));
            // The search does not need the events.
            replays.push({ atNs, outcome: { ...outcome, events: [] } });
          }
        }
      };
      await Promise.all(workers.map(work));
      search = await first.call('continueDecisionSearch', search.state, replays);
      onProgress(search);
    }
    return true;
  }

  /**
   * Searches for the commands that caused what went wrong in a run.
   * @param {string} plan
   * @param {string} seed
   * @param {(replays: number) => void} onProgress
   * @returns {Promise<string>} the search as text; '' if nothing went wrong
   */
  async searchCauses(plan, seed, onProgress) {
    const [own] = await this.#withChange(plan, '', [seed], () => {});
    let search = own && (await this.call('startCauseSearch', plan, own));
    let done = 0;
    while (search && search.requests.length > 0) {
      /** @type {ChangedReplay[]} */
      const replays = [];
      for (const { change, firstSeedOffset: first, count } of search.requests) {
        const seeds = Array.from({ length: count }, (_, i) => addToSeed(seed, first + i));
        const outcomes = await this.#withChange(plan, change, seeds, () => {
          done += 1;
          onProgress(done);
        });
        replays.push(...outcomes.map((outcome) => ({ change, outcome })));
      }
      search = await this.call('continueCauseSearch', search.state, replays);
    }
    return search ? search.state : '';
  }

  /**
   * Tries each change, with the same seeds as without it.
   * @param {string} plan
   * @param {Countermeasure[]} measures
   * @param {string[]} seeds
   * @param {(replays: number) => void} onProgress
   * @returns {Promise<Prevention[]>}
   */
  async tryPreventions(plan, measures, seeds, onProgress) {
    let done = 0;
    const add = () => {
      done += 1;
      onProgress(done);
    };
    const before = await this.#withChange(plan, '', seeds, add);
    /** @type {Prevention[]} */
    const tried = [];
    for (const measure of measures) {
      const after = await this.#withChange(plan, measure.change, seeds, add);
      tried.push({ measure, before, after });
    }
    return tried;
  }

  /**
   * The replays of a plan with a change, in the order of the seeds.
   * @param {string} plan
   * @param {string} change '' for none
   * @param {string[]} seeds
   * @param {() => void} onReplay
   * @returns {Promise<MeasuredReplay[]>}
   */
  async #withChange(plan, change, seeds, onReplay) {
    const changed = change ? await this.call('changePlan', plan, change) : plan;
    /** @type {Map<string, MeasuredReplay>} */
    const outcomes = new Map();
    const add = (/** @type {MeasuredReplay & { seed: string }} */ { seed, ...outcome }) => {
      outcomes.set(seed, outcome);
      onReplay();
    };
    await this.#replay(seeds, add, (worker, seed) => worker.call('measureWithSeed', changed, seed));
    return seeds.flatMap((seed) => outcomes.get(seed) ?? []);
  }

  /** Terminates all workers, even in the middle of a replay. */
  cancel() {
    this.cancellations += 1;
    for (const worker of this.workers) worker.close();
    this.workers = [];
  }

  /**
   * @template T
   * @param {string[]} seeds
   * @param {(replay: T & { seed: string }) => void} onReplay
   * @param {(worker: EngineClient, seed: string) => Promise<T>} outcomeOf
   */
  async #replay(seeds, onReplay, outcomeOf) {
    const left = [...seeds];
    const work = async (/** @type {EngineClient} */ worker) => {
      for (let seed = left.shift(); seed !== undefined; seed = left.shift()) {
        onReplay({ seed, ...(await outcomeOf(worker, seed)) });
      }
    };
    await Promise.all((await this.#open(WORKERS)).map(work));
  }

  /**
   * Returns `count` workers with the engine loaded, and starts new ones as needed.
   * @param {number} count
   */
  async #open(count) {
    const ignore = () => {};
    const missing = Math.max(0, count - this.workers.length);
    const added = Array.from({ length: missing }, () => new EngineClient(ignore, ignore));
    // Add them before the first `await`, so that `cancel` terminates them too.
    this.workers.push(...added);
    const workers = this.workers.slice(0, count);
    await Promise.all(added.map((worker) => worker.load(engineSource())));
    return workers;
  }
}

/**
 * @param {string} seed
 * @param {number} offset
 */
export function addToSeed(seed, offset) {
  return String((BigInt(seed) + BigInt(offset)) % 2n ** 64n);
}

/**
 * @param {ReplayRequest} request
 * @returns {ReplayRequest[]}
 */
function splitIntoBatches({ atNs, firstSeedOffset, count }) {
  const starts = Array.from({ length: Math.ceil(count / BATCH) }, (_, i) => i * BATCH);
  return starts.map((start) => ({
    atNs,
    firstSeedOffset: firstSeedOffset + start,
    count: Math.min(BATCH, count - start),
  }));
}
