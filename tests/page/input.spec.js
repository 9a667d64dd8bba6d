// Bad input: the page shows one clear sentence and changes nothing.

import {
  button,
  columnOf,
  expect,
  inject,
  open,
  reachPhase,
  runPhases,
  select,
  sharedLink,
  test,
} from './scope.js';

for (const seed of ['abc', '-1', '18446744073709551616', '1.5', '']) {
  test(`the seed "${seed}" is refused with a sentence`, async ({ page }) => {
    await open(page, `?seed=${seed}`);
    await expect(page.getByRole('alert')).toBeVisible();
    await expect(page.getByRole('alert')).toContainText(/seed must be a whole number/i);
    await expect(page.locator('#seed')).toHaveText('7');
    await expect(page.locator('body')).toHaveAttribute('data-phase', '1');
  });
}

test('an unknown speed is named, with the known ones', async ({ page }) => {
  await open(page, '?speed=fast');
  await expect(page.getByRole('alert')).toContainText('There is no speed "fast"');
  await expect(page.locator('#speed')).toHaveValue('0');
});

for (const [what, hash] of [
  ['not base64', '#!!!'],
  ['cut off', '#q1YqLkksKgEA'],
  ['not a recording', '#q1ZKVrKqrgUA'],
  ['a lone percent sign', '#%'],
  ['broken UTF-8', '#recording=%E0%A4%A'],
  ['left out', '#scenario='],
]) {
  test(`a recording that is ${what} gives a sentence and a new run`, async ({ page }) => {
    await open(page, `?speed=100${hash}`);
    await expect(page.getByRole('alert')).toBeVisible();
    await expect(page.getByRole('alert')).toContainText('recording');
    await expect(page.locator('body')).toHaveAttribute('data-phase', '1');
    await runPhases(page, 2);
  });
}

for (const [name, said] of [
  ['%', '%'],
  ['leader%2', 'leader%2'],
  ['%E0%A4%A', '\ufffd%A'],
]) {
  test(`a link to the scenario "${name}" gives a sentence, and the page runs`, async ({ page }) => {
    await open(page, `?speed=100#scenario=${name}`);
    await expect(page.getByRole('alert')).toBeVisible();
    await expect(page.getByRole('alert')).toContainText(`there is no scenario "${said}"`);
    await runPhases(page, 2);
  });
}

test('without a first view, keys and buttons wait for the engine', async ({ page }) => {
  await page.route('**/*.wasm', async (route) => {
    for (const key of ['Space', 'ArrowRight', '2', 'Control+z', 'k'])
      await page.keyboard.press(key);
    await expect(button(page, 'Reset')).toBeDisabled();
    await expect(button(page, 'Step forward')).toBeDisabled();
    await route.continue();
  });
  await open(page, '?seed=11');
  await expect(page.getByRole('alert')).toBeHidden();
  await expect(page.locator('body')).toHaveAttribute('data-phase', '1');
  await expect(button(page, 'Play')).toBeVisible();
  await expect(button(page, 'Reset')).toBeEnabled();
});

test('a link works in an open tab as in a new one', async ({ page }) => {
  await open(page);
  await runPhases(page, 2);
  const link = await sharedLink(page);
  await button(page, 'Reset').click();
  await expect(page.locator('body')).toHaveAttribute('data-phase', '1');
  await page.goto(link);
  await reachPhase(page, 2);
  for (const damaged of ['#%', '#scenario=']) {
    await page.goto(`/?speed=100${damaged}`);
    await expect(page.getByRole('alert')).toContainText('recording in this link is damaged');
    // The run goes on as it was.
    await expect(page.locator('body')).toHaveAttribute('data-phase', '2');
    await button(page, 'Dismiss').click();
  }
});

test('of two links in a row, the last one stays open', async ({ page }) => {
  await open(page);
  const link = await sharedLink(page);
  // The address has this link already: the first one leads to another step.
  await page.evaluate(
    (hashes) => {
      for (const hash of hashes) location.hash = hash;
    },
    [new URL(link).hash.replace('moment=', 'moment=0'), '#scenario=leader-crash'],
  );
  await expect(page.locator('#headline')).toHaveText(/^Another node took over/);
});

test('a link shared in the middle of a scenario continues there', async ({ page }) => {
  await open(page, '?speed=1&scenario=leader-crash');
  await expect(page.locator('#steps')).not.toHaveText('step 0');
  await button(page, 'Pause').click();
  // The engine may be a few steps ahead of what was last drawn; after a step by hand, both are at one place.
  await button(page, 'Step forward').click();
  const link = await sharedLink(page);
  const steps = (await page.locator('#steps').textContent()) ?? '';
  await page.goto('about:blank');
  await page.goto(link);
  await expect(page.locator('#steps')).toHaveText(steps);
  await expect(button(page, 'Play')).toBeVisible();
});

test('a damaged link starts a new run, not half of the old one', async ({ page }) => {
  await open(page);
  await runPhases(page, 2);
  const link = await sharedLink(page);
  const middle = link.indexOf('#') + Math.floor((link.length - link.indexOf('#')) / 2);
  await page.goto('about:blank');
  await page.goto(`${link.slice(0, middle)}xxxx${link.slice(middle + 4)}`);
  await expect(page.locator('body')).toHaveAttribute('data-ready', 'true');
  await expect(page.getByRole('alert')).toBeVisible();
  await expect(page.locator('body')).toHaveAttribute('data-phase', '1');
});

test('without WebAssembly the page says so', async ({ page }) => {
  await page.addInitScript(() => Reflect.deleteProperty(globalThis, 'WebAssembly'));
  await page.goto('/');
  await expect(page.getByRole('alert')).toContainText('WebAssembly');
  await expect(button(page, 'Next phase')).toBeDisabled();
});

test('without SIMD the page says so', async ({ page }) => {
  // An older browser refuses every module that names a v128.
  await page.addInitScript(() => {
    const validate = WebAssembly.validate;
    WebAssembly.validate = (source) =>
      !new Uint8Array(/** @type {ArrayBuffer} */ (source)).includes(0x7b) && validate(source);
  });
  await page.goto('/');
  await expect(page.getByRole('alert')).toContainText('WebAssembly with SIMD');
  await expect(button(page, 'Next phase')).toBeDisabled();
});

test('without workers the page says so', async ({ page }) => {
  await page.addInitScript(() => Reflect.deleteProperty(globalThis, 'Worker'));
  await page.goto('/');
  await expect(page.getByRole('alert')).toContainText('worker');
});

test('an older browser is told which ones work', async ({ page }) => {
  await page.addInitScript(() => {
    const { supports } = CSS;
    CSS.supports = (/** @type {string} */ property, /** @type {string} */ value = '') =>
      !value.startsWith('light-dark') && supports(property, value);
    Reflect.deleteProperty(HTMLElement.prototype, 'popover');
  });
  await page.goto('/');
  const alert = page.getByRole('alert');
  await expect(alert).toContainText('popovers, the CSS function light-dark()');
  await expect(alert).toContainText('Chrome 123, Firefox 125, Safari 17.5, or newer');
  await expect(button(page, 'Next phase')).toBeDisabled();
});

test('without JavaScript the page says so', async ({ browser, baseURL }) => {
  const context = await browser.newContext({ javaScriptEnabled: false });
  const page = await context.newPage();
  await page.goto(baseURL ?? '');
  await expect(page.locator('noscript p')).toContainText('needs JavaScript');
  await expect(page.locator('noscript p')).toBeInViewport();
  await context.close();
});

test('a click takes effect while the simulation runs at full speed', { tag: '@nightly' }, async ({
  page,
}) => {
  await open(page, '?speed=100&shards=64');
  await select(page, 'node:1');
  await button(page, 'Play').click();
  await expect(page.locator('#playback')).toContainText('times faster');
  await inject(page, 'Isolate');
  await expect(columnOf(page, 1)).toContainText('isolated');
  await inject(page, 'Heal');
  await expect(columnOf(page, 1)).not.toContainText('isolated');
});

test('Space after a click on a switch pauses, and leaves the node down', async ({ page }) => {
  await open(page, '?speed=1/1000');
  await button(page, 'Crash n1').click();
  await button(page, 'Pause').waitFor();
  await page.keyboard.press('Space');
  await expect(button(page, 'Play')).toBeVisible();
  await expect(button(page, 'Restart n1')).toBeVisible();
});

test('Back leads from a scenario to the four phases, and Forward returns', async ({ page }) => {
  await open(page);
  await button(page, 'Scenarios').click();
  await page.getByRole('link', { name: /merge them again/ }).click();
  await expect(button(page, 'What else can happen?')).toBeVisible();
  await page.goBack();
  await expect(button(page, 'Next phase')).toContainText('Split the hot shard');
  await page.goForward();
  await expect(page.locator('#headline')).toHaveText(/have merged the shards/);
});
