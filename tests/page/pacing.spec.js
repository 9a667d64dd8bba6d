// The speed that the page chooses. The test supplies the wall time, so the speed of the machine does not matter.

import { expect, test } from '@playwright/test';

import { SCENARIO } from '../../www/activity/scenario.js';
import { Pacing } from '../../www/engine/pacing.js';

const FRAME_S = 1 / 60;

/**
 * Plays a scenario in which untold events never cease, and returns when the run reached each of these virtual times.
 * @param {object} headline
 * @param {number[]} timesNs
 */
function play(headline, timesNs) {
  const view = { timeNs: 0, messages: [], replicas: [] };
  const events = [{ seq: 0, major: true }];
  /** @type {any} */
  const state = {
    view,
    events,
    runId: 1,
    activity: SCENARIO,
    willPause: false,
    playing: true,
    isRunningScript: true,
    commentary: { steps: [], isNarrated: true },
  };
  const pacing = new Pacing();
  pacing.speed(state, 0);
  state.commentary.steps.push({
    id: 'a',
    topic: 'a',
    text: 'word '.repeat(11),
    shownNs: 0,
    ...headline,
  });
  let nowS = 0;
  return timesNs.map((timeNs) => {
    for (; view.timeNs < timeNs && nowS < 60; nowS += FRAME_S) {
      events.push({ seq: events.length, major: true });
      view.timeNs += pacing.speed(state, nowS) * FRAME_S * 1e9;
    }
    return nowS;
  });
}

test('a sentence appears, its event plays, and its picture holds until it is read', () => {
  const [begins = 0, holds = 0, continues = 0] = play({ holdsNs: 2e6 }, [1, 2e6, 2.1e6]);
  expect(begins).toBeGreaterThan(0.3);
  expect(holds - begins).toBeGreaterThan(0.8);
  // Eleven words, and a look at the picture.
  expect(continues).toBeGreaterThan(4.5);
  expect(continues - holds).toBeGreaterThan(3);
});

test('twelve virtual seconds without a sentence pass in less than five, once the last one is read', () => {
  const [begins = 0, ends = 0] = play({ holdsNs: 0 }, [1, 12e9]);
  expect(ends - begins).toBeLessThan(5);
});
