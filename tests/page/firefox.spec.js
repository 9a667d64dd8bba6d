// The four phases in Firefox give the same digests as in Chromium.

import { inFirefox } from './firefox.js';
import { button, expect, open, reachPhase, test } from './scope.js';

/** The digests at the end of each phase, from the titles of the phase buttons. */
const DIGESTS = `return [...document.querySelectorAll('#phases button')]
  .map((step) => /digest was ([0-9a-f]{16})/.exec(step.title)?.[1]).join()`;

test('the four phases have the same digests in Firefox', { tag: '@firefox' }, async ({
  page,
  baseURL,
}) => {
  const url = `${baseURL}?speed=100&still`;
  const there = await inFirefox(url, async (run) => {
    const phase = () => run('return document.body.dataset.phase');
    await expect.poll(() => run('return document.body.dataset.ready')).toBe('true');
    expect(await phase()).toBe('1');
    for (const next of ['2', '3', '4']) {
      await run("document.getElementById('next').click()");
      await expect.poll(phase).toBe(next);
    }
    await expect.poll(() => run(DIGESTS)).toMatch(/^([0-9a-f]{16},?){4}$/);
    return run(DIGESTS);
  });

  await open(page);
  for (let phase = 2; phase <= 4; phase += 1) {
    await button(page, 'Next phase').click();
    await reachPhase(page, phase);
  }
  await expect.poll(() => page.evaluate(`(() => { ${DIGESTS} })()`)).toBe(there);
});
