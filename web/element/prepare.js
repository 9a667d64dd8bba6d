// Builds the page as one file into this folder, and copies the licences. npm runs this before it packs the package, or
// installs it from a git address. SHARDSCOPE_SINGLE names a page that is built already.

import { spawnSync } from 'node:child_process';
import { copyFileSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

const PAGE = 'shardscope.htm';
const here = fileURLToPath(new URL('.', import.meta.url));

function build() {
  const folder = mkdtempSync(join(tmpdir(), 'shardscope-'));
  const command = ['xtask', 'dist', '--out', folder];
  const { error, status } = spawnSync('cargo', command, { cwd: here, stdio: 'inherit' });
  if (error)
    throw new Error('The page is built with Rust: install it from rustup.rs, and try again.');
  if (status !== 0) throw new Error('The page was not built: the reason is above.');
  copyFileSync(join(folder, 'shardscope.html'), join(here, PAGE));
  rmSync(folder, { recursive: true });
}

const {
  npm_lifecycle_event: event,
  npm_package_resolved: from,
  SHARDSCOPE_SINGLE: built,
} = process.env;
// npm also runs `prepare` after installing the development tools in a clone, where no package is needed.
if (event === 'prepack' || from !== undefined) {
  if (built) copyFileSync(built, join(here, PAGE));
  else build();
  for (const licence of ['LICENSE-APACHE', 'LICENSE-MIT'])
    copyFileSync(join(here, '../..', licence), join(here, licence));
}
