// The page attached to real processes: the same scene and buttons, with commands that act on processes.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import {
  test as base,
  button,
  columnOf,
  expect,
  inject,
  open,
  PLACEMENT,
  placement,
  runPhases,
  select,
  showEverything,
} from './scope.js';

/** The first of a cluster's six ports, and the distance to those of the next parallel cluster. */
const [PORT, PORT_STEP] = [7_300, 10];

/** @type {import('@playwright/test').Fixtures<{ output: string }, {}, import('@playwright/test').PlaywrightTestArgs & import('@playwright/test').PlaywrightTestOptions>} */
const CLUSTER = {
  // biome-ignore lint/correctness/noEmptyPattern: Playwright's form for a fixture without dependencies
  output: async ({}, use, info) => {
    const folder = await mkdtemp(join(tmpdir(), 'shardscope-'));
    const cluster = spawn(process.env.SHARDSCOPE_LIVE ?? '', [
      `--server=${process.env.SHARDSCOPE_SERVER}`,
      `--www=${fileURLToPath(new URL('../../www', import.meta.url))}`,
      `--data=${join(folder, 'data')}`,
      '--port=0',
      `--first=${PORT + info.parallelIndex * PORT_STEP}`,
    ]);
    const ended = new Promise((resolve) => cluster.on('exit', resolve));
    const output = await new Promise((resolve, reject) => {
      let text = '';
      cluster.stdout.on('data', (more) => {
        text += more;
        if (text.includes('Ctrl-C')) resolve(text);
      });
      cluster.on('error', reject);
      cluster.on('exit', () => reject(new Error(`the cluster has ended: ${text}`)));
    });
    await use(output);
    cluster.kill('SIGINT');
    await ended;
    if (info.status === info.expectedStatus) await rm(folder, { recursive: true });
    else await info.attach('the data and logs of the cluster', { body: folder });
  },
  baseURL: async ({ output }, use) => use(output.match(/http:\S+/)?.[0]),
};

/** Starts a new cluster for each test; `output` is what it printed. */
const test = base.extend(CLUSTER);

/** @param {number} id of a process */
function isRunning(id) {
  try {
    return process.kill(id, 0);
  } catch {
    return false;
  }
}

/** The nodes of this test's cluster whose ports refuse connections. */
async function stoppedNodes() {
  const first = PORT + test.info().parallelIndex * PORT_STEP;
  const stopped = [];
  for (let node = 1; node <= 5; node += 1) {
    const socket = connect(first + node, '127.0.0.1');
    try {
      await once(socket, 'connect');
    } catch {
      stopped.push(node);
    }
    socket.destroy();
  }
  return stopped;
}

/**
 * The voters and learners of each shard, and its number of leaders. On a busy machine, any voter may win an election.
 * @param {Record<string, string | undefined>} table
 */
function members(table = {}) {
  return Object.entries(table).map(([shard, cells = '']) => ({
    shard,
    cells: cells.replaceAll('L', 'F'),
    leaders: cells.match(/L/g)?.length,
  }));
}

test('five processes run the four phases, and one is killed and restarted', async ({
  page,
  output,
}) => {
  await open(page, '');
  await runPhases(page, 1);
  for (let phase = 1; phase <= 4; phase += 1) {
    await runPhases(page, phase);
    await expect
      .poll(async () => members(await placement(page)))
      .toEqual(members(PLACEMENT[phase]));
  }
  const n1 = Number(output.match(/kill -9 (\d+)/)?.[1]);
  expect(isRunning(n1)).toBe(true);
  await button(page, 'Break something').click();
  await expect.poll(stoppedNodes).toHaveLength(1);
  const [killed = 0] = await stoppedNodes();
  const leaders = async () =>
    (await placement(page)).shard_a
      ?.split(' ')
      .flatMap((role, index) =>
        role === 'L' ? [index + 1 === killed ? 'the killed node' : 'another node'] : [],
      );
  await expect.poll(leaders).toEqual(['another node']);
  // The headline names the new leader only if a write followed its election at once, which a busy machine can prevent.
  // Such a machine also adds outages of its own, and the headline then sums them up.
  await expect(page.locator('#headline')).toContainText(
    /took over|Keys 1–\d+ could not be written for|keys 1–\d+ have had \w+ write outages/,
  );
  expect(isRunning(n1)).toBe(killed !== 1);
  await button(page, 'Fix it').click();
  await expect(columnOf(page, killed)).toHaveText(`n${killed}`);
  await expect.poll(stoppedNodes).toEqual([]);
  await expect(button(page, 'Break something')).toBeEnabled();
  await expect(page.getByTestId('safety')).toHaveText(/^Safety holds/);
});

test('an isolated leader is replaced, and follows after it is healed', { tag: '@nightly' }, async ({
  page,
}) => {
  await open(page, '');
  await showEverything(page);
  await select(page, 'node:1');
  await inject(page, 'Isolate');
  await expect(columnOf(page, 1)).toContainText('isolated');
  await expect.poll(async () => (await placement(page)).shard_a).toMatch(/^F .*L/);
  await inject(page, 'Heal');
  await expect(columnOf(page, 1)).not.toContainText('isolated');
  await expect(page.getByTestId('safety')).toHaveText(/^Safety holds/);
});

test('the clients run in one page, and move to another when it closes', {
  tag: '@nightly',
}, async ({ page, context }) => {
  await open(page, '');
  await runPhases(page, 1);
  const other = await context.newPage();
  /** @type {string[]} */
  const heard = [];
  other.on('websocket', (socket) => {
    socket.on('framereceived', ({ payload }) => heard.push(String(payload)));
  });
  await open(other, '');
  await expect(columnOf(other, 1)).toHaveText('n1');
  expect(heard).toEqual([]);
  await page.close();
  await expect.poll(() => heard.some((text) => text.includes('Config'))).toBe(true);
  await expect(other.getByText(/^client 1/).first()).toBeVisible();
});

test('another account cannot use the cluster without the printed address', async ({
  request,
  baseURL,
}) => {
  const data = { command: null, lastEvent: 0 };
  expect((await request.post(`${baseURL}live`, { data })).status()).toBe(200);
  for (const path of ['/live', '/client-socket', `/${'0'.repeat(32)}/live`]) {
    expect((await request.post(path, { data })).status()).toBe(403);
  }
});

test('the page fits a phone', { tag: '@nightly' }, async ({ page }) => {
  await page.setViewportSize({ width: 375, height: 667 });
  await open(page, '');
  const last = await button(page, 'Show everything').boundingBox();
  expect((last?.x ?? 0) + (last?.width ?? 375)).toBeLessThanOrEqual(375);
});

test('a link leads to the simulator', { tag: '@nightly' }, async ({ page }) => {
  await open(page, '');
  await expect(button(page, 'Share')).toBeHidden();
  await expect(button(page, 'Step back')).toBeHidden();
  await expect(button(page, 'Undo')).toBeHidden();
  await page.getByRole('link', { name: 'The simulator' }).click();
  await expect(page.locator('body')).toHaveAttribute('data-ready', 'true');
  await expect(button(page, 'Share')).toBeVisible();
});
