// A minimal WebDriver client for Firefox, through geckodriver.

import { spawn } from 'node:child_process';
import { createServer } from 'node:net';

/** @returns {Promise<number>} a free port */
function freePort() {
  return new Promise((resolve) => {
    const server = createServer();
    server.listen(0, '127.0.0.1', () => {
      const address = server.address();
      server.close(() => resolve(typeof address === 'object' ? (address?.port ?? 0) : 0));
    });
  });
}

/**
 * @param {string} url
 * @param {unknown} [body]
 * @param {string} [method]
 */
async function ask(url, body = {}, method = 'POST') {
  const headers = { 'Content-Type': 'application/json' };
  const sent = method === 'POST' ? { method, headers, body: JSON.stringify(body) } : { method };
  const answer = await fetch(url, sent);
  const { value } = await answer.json();
  if (!answer.ok) throw new Error(`${value?.error}: ${value?.message}`);
  return value;
}

/** @param {string} url */
async function answers(url) {
  for (let tries = 0; tries < 600; tries += 1) {
    const is = await fetch(url).then(
      () => true,
      () => false,
    );
    if (is) return;
    await new Promise((resolve) => setTimeout(resolve, 100));
  }
  throw new Error('geckodriver does not answer');
}

/**
 * Opens a page in Firefox, and gives `use` a way to run scripts there.
 * @template T
 * @param {string} url
 * @param {(run: (script: string) => Promise<any>) => Promise<T>} use
 * @returns {Promise<T>}
 */
export async function inFirefox(url, use) {
  const { SHARDSCOPE_GECKODRIVER: driver, SHARDSCOPE_FIREFOX: browser } = process.env;
  if (!driver || !browser) throw new Error('run this with `cargo xtask`, which finds Firefox');
  const port = await freePort();
  const server = spawn(driver, ['--port', String(port)], { stdio: 'ignore' });
  try {
    const root = `http://127.0.0.1:${port}`;
    await answers(`${root}/status`);
    const options = { binary: browser, args: ['-headless'] };
    const capabilities = { alwaysMatch: { browserName: 'firefox', 'moz:firefoxOptions': options } };
    const { sessionId } = await ask(`${root}/session`, { capabilities });
    const session = `${root}/session/${sessionId}`;
    try {
      await ask(`${session}/url`, { url });
      return await use((script) => ask(`${session}/execute/sync`, { script, args: [] }));
    } finally {
      await ask(session, undefined, 'DELETE');
    }
  } finally {
    server.kill();
  }
}
