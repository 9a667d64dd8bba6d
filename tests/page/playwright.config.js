// The page in a real browser. `cargo xtask test page` sets the variables; nothing is downloaded.

import { defineConfig } from '@playwright/test';

const chromium = process.env.SHARDSCOPE_CHROMIUM;

/** Each test compiles the engine anew, and runs it too briefly to gain from these optimizations. */
const QUICK_COMPILER =
  '--js-flags=--no-wasm-inlining --no-wasm-loop-unrolling --no-wasm-loop-peeling';

export default defineConfig({
  testDir: '.',
  fullyParallel: true,
  // Each test also waits for its page, so more workers than cores keep them busy.
  workers: '150%',
  // Every wait gives up after a minute. A shorter limit would test the speed of the machine.
  timeout: 180_000,
  expect: { timeout: 60_000 },
  reporter: 'list',
  use: {
    baseURL: process.env.SHARDSCOPE_URL ?? 'http://127.0.0.1:8080',
    actionTimeout: 60_000,
    navigationTimeout: 60_000,
    screenshot: 'only-on-failure',
    viewport: { width: 1440, height: 900 },
    // The run then waits for the test, as it does for a reader who prefers no motion. See `allowMotion` in scope.js.
    reducedMotion: 'reduce',
    permissions: ['clipboard-read', 'clipboard-write'],
    launchOptions: {
      ...(chromium ? { executablePath: chromium } : {}),
      args: [
        '--headless',
        '--no-sandbox',
        '--disable-gpu',
        '--disable-quic',
        '--no-first-run',
        '--disable-background-networking',
        '--disable-component-update',
        '--disable-sync',
        ...(process.env.SHARDSCOPE_QUICK ? [QUICK_COMPILER] : []),
        // Otherwise, Chromium loads two hidden pages for the address bar of each window, which takes a quarter of the
        // tests' time. Chromium only reads the last list of disabled features, so this one repeats three of Playwright's.
        '--disable-features=WebUIOmniboxPopup,WebUIOmniboxAimPopup,HttpsUpgrades,MediaRouter,PaintHolding',
      ],
    },
  },
});
