// User actions in quick succession: each one acts on the result of those before it.

import { expect, test } from '@playwright/test';

import { PHASES } from '../../www/activity/phases.js';
import { Session } from '../../www/session.js';

/** @import { Caller } from '../../www/engine/client.js' */
/** @import { Store } from '../../www/state.js' */

/** A phase takes this long, and a crash shows its effect sooner. */
const PHASE_NS = 9e9;

/** An engine that answers in turn, as the real one does, and the state that its answers make. */
function engine() {
  const phase = { completed: 1, running: 0 };
  const view = { timeNs: 5e9, phase, shards: [], incidents: [], captions: [], scenario: null };
  const state = {
    runId: 1,
    activity: PHASES,
    view,
    playing: false,
    marks: [],
    phaseEndNs: {},
    isOpening: false,
    speed: 1,
  };
  let [phaseEndNs, stopsAtPhaseEnd] = [0, false];
  /** @type {Record<string, (...args: any[]) => unknown>} */
  const calls = {
    restart() {
      [phase.completed, phase.running, view.timeNs, state.playing] = [1, 0, 5e9, false];
      state.runId += 1;
      return {};
    },
    stepBack() {
      view.timeNs -= 1;
    },
    /** @param {number} timeNs */
    seek(timeNs) {
      view.timeNs = timeNs;
    },
    report() {
      return { view };
    },
    /** @param {{ type: string }} command */
    submit({ type }) {
      if (type !== 'next_phase') return;
      phase.running = phase.completed + 1;
      phaseEndNs = view.timeNs + PHASE_NS;
    },
    /** @param {string} end */
    play(end) {
      state.playing = true;
      stopsAtPhaseEnd = end === 'phaseEnd';
    },
    pause() {
      state.playing = false;
    },
    poll() {
      if (state.playing) view.timeNs += 1e9;
      if (phase.running === 0 || view.timeNs < phaseEndNs) return;
      phase.completed = phase.running;
      phase.running = 0;
      if (stopsAtPhaseEnd) state.playing = false;
    },
  };
  let last = Promise.resolve();
  const client = {
    cancelSeek() {
      calls.seek = () => {
        view.timeNs = 4e9;
        throw new Error('Cancelled.');
      };
    },
    /** @param {string} name @param {any[]} args */
    call(name, ...args) {
      last = last.then(() => new Promise((resolve) => setTimeout(resolve)));
      return last.then(() => calls[name]?.(...args));
    },
  };
  const store = {
    state,
    /** @type {unknown[]} */
    reports: [],
    /** @param {unknown} report */
    receive(report) {
      this.reports.push(report);
    },
    /** @param {Partial<typeof state>} patch */
    set(patch) {
      Object.assign(state, patch);
    },
  };
  const session = new Session(
    /** @type {Store} */ (/** @type {unknown} */ (store)),
    /** @type {Caller} */ (/** @type {unknown} */ (client)),
  );
  /** Polls as the page does while the run plays. */
  const play = async () => {
    for (let i = 0; i < 30 && state.playing; i += 1) await session.playback.poll();
  };
  return { session, state, view, client, store, play };
}

for (let answers = 0; answers < 5; answers += 1) {
  test(`a phase that is asked for ${answers} answers after a crash plays to its end`, async () => {
    const { session, state, view, client, play } = engine();
    const crash = session.commands.submit({ type: 'crash', node: 1 }, 'show');
    for (let i = 0; i < answers; i += 1) await client.call('poll', 1, false);
    await Promise.all([crash, session.phases.runTo()]);
    await play();
    expect(view.phase).toEqual({ completed: 2, running: 0 });
    expect(state.playing).toBe(false);
  });
}

test('a phase that is asked for while the effect of a crash ends plays to its end', async () => {
  const { session, view, play } = engine();
  await session.commands.submit({ type: 'crash', node: 1 }, 'show');
  await session.playback.poll();
  // This answer ends the effect.
  const answer = session.playback.poll();
  await Promise.all([answer, session.phases.runTo()]);
  await play();
  expect(view.phase).toEqual({ completed: 2, running: 0 });
});

for (const [name, act, timeNs] of /** @type {const} */ ([
  ['a reset', (/** @type {Session} */ session) => session.runs.restart(), 5e9],
  ['a step back', (/** @type {Session} */ session) => session.playback.step(-1), 5e9 - 1],
  ['a drag of the timeline', (/** @type {Session} */ session) => session.playback.seek(3e9), 3e9],
])) {
  test(`the run is paused after ${name} right after a crash or a phase button`, async () => {
    for (const first of ['crash', 'phase']) {
      const { session, state, view, play } = engine();
      const before =
        first === 'phase'
          ? session.phases.runTo(3)
          : session.commands.submit({ type: 'crash', node: 1 }, 'show');
      await Promise.all([before, act(session)]);
      await play();
      expect(state.playing).toBe(false);
      expect(view.timeNs).toBe(timeNs);
    }
  });
}

test('Play right after a crash plays on', async () => {
  const { session, state, play } = engine();
  await Promise.all([
    session.commands.submit({ type: 'crash', node: 1 }, 'show'),
    session.playback.play(),
  ]);
  await play();
  expect(state.playing).toBe(true);
});

test('a phase that is asked for right after a reset runs in the new run', async () => {
  const { session, view, play } = engine();
  await Promise.all([session.phases.runTo(2), session.runs.restart(), session.phases.runTo(3)]);
  await play();
  expect(view.phase).toEqual({ completed: 3, running: 0 });
});

test('what is asked about the old run changes nothing in the new one', async () => {
  const { session, view } = engine();
  await Promise.all([
    session.runs.restart(),
    session.playback.seek(3e9),
    session.commands.submit({ type: 'next_phase' }),
  ]);
  expect(view).toMatchObject({ timeNs: 5e9, phase: { running: 0 } });
});

test('after a cancelled seek, the page shows the moment that the run has reached', async () => {
  const { session, store, view } = engine();
  const seek = session.playback.seek(3e9);
  session.queue.cancelSeek();
  await seek;
  expect(view.timeNs).toBe(4e9);
  expect(store.reports.at(-1)).toEqual({ view });
});
