// Writes the course as pages without scripts: one for each chapter, and `all.html`. They consist of the page's own handouts.
// `node course.mjs ADDRESS FOLDER CHROMIUM` opens the published page at that address, and adds `course/` to its folder.

import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { chromium } from '@playwright/test';

import config from '../../../tests/page/playwright.config.js';

const [url = '', folder = '', executablePath = ''] = process.argv.slice(2);
const home = new URL(url).href;
const TITLE = 'A course on Raft and sharding';

const browser = await chromium.launch({ ...config.use?.launchOptions, executablePath });
const page = await browser.newPage({ viewport: { width: 1440, height: 900 } });
await page.emulateMedia({ reducedMotion: 'reduce' });

/** @param {string} name '' for the four phases */
async function handoutOf(name) {
  await page.goto('about:blank');
  await page.goto(`${home}?speed=100${name && `#scenario=${name}`}`);
  await page.locator('body[data-ready=true]').waitFor();
  if (!name) {
    await page.keyboard.press('4');
    await page.locator('#headline[data-caption=won-back]').waitFor();
    await page.getByRole('button', { name: 'Play', exact: true }).waitFor();
  }
  await page.locator('#share').click();
  const download = page.waitForEvent('download', { timeout: 180_000 });
  await page.locator('#handout').click();
  return readFileSync(await (await download).path(), 'utf8');
}

/**
 * The article of a handout, with its pictures as files.
 * @param {string} handout
 * @param {string} name
 */
function articleOf(handout, name) {
  let pictures = 0;
  const save = (/** @type {string} */ _, /** @type {string} */ picture) => {
    pictures += 1;
    const path = `pictures/${name || 'phases'}-${pictures}.svg`;
    writeFileSync(join(folder, 'course', path), decodeURIComponent(picture));
    return `src="${path}"`;
  };
  const play = `<nav><a href="../#${name ? `scenario=${name}` : 'phases'}">Play it in the browser</a></nav>`;
  const article = (/<article.*<\/article>/s.exec(handout)?.[0] ?? '')
    .replaceAll(/src="data:image\/svg\+xml,([^"]+)"/g, save)
    .replaceAll(`href="${home}#`, 'href="../#')
    .replace('<section', `${play}<section`);
  if (pictures === 0) throw new Error(`The handout of "${name}" has no picture.`);
  return article;
}

const index = readFileSync(join(folder, 'index.html'), 'utf8');
/** @type {import('../../../www/types.d.ts').FirstView} */
const { units } = JSON.parse(/id="first-view">(.*?)<\/script>/s.exec(index)?.[1] ?? '');
mkdirSync(join(folder, 'course/pictures'), { recursive: true });
/** @type {Map<string, { file: string, links: string[], text: string }>} */
const chapters = new Map();
let head = '';
for (const { chapter, name, title } of units.filter((it) => !it.isExercise)) {
  const handout = await handoutOf(name);
  head = handout.slice(0, handout.indexOf('<body>'));
  const file = `${chapter.toLowerCase().replaceAll(/\W+/g, '-')}.html`;
  const known = chapters.get(chapter) ?? { file, links: [], text: '' };
  known.links.push(`<li><a href="#${name || 'phases'}">${title}</a></li>`);
  known.text += articleOf(handout, name);
  chapters.set(chapter, known);
}
await browser.close();

/** @type {(file: string, title: string, body: string) => void} */
const write = (file, title, body) => {
  const others = [...chapters].map(([name, it]) => `<a href="${it.file}">${name}</a>`);
  const nav = `<nav><a href="../">ShardScope</a> · <a href="all.html">The whole course</a> · ${others.join(' · ')}</nav>`;
  const titled = head.replace(/<title>.*<\/title>/s, `<title>${title}</title>`);
  writeFileSync(join(folder, 'course', file), `${titled}<body>${nav}<main>${body}</main></body></html>\n`);
};
const all = [...chapters].map(([name, it], i) => ({ ...it, title: `${i + 1}. ${name}` }));
for (const { file, title, links, text } of all)
  write(file, `${title} · ${TITLE}`, `<h1>${title}</h1><nav><ul>${links.join('')}</ul></nav>${text}`);
const contents = all.map(({ title, links }) => `<p><b>${title}</b></p><ul>${links.join('')}</ul>`);
const texts = all.map(({ title, text }) => `<div class="chapter"><h1>${title}</h1>${text}</div>`);
write('all.html', TITLE, `<h1>${TITLE}</h1>${contents.join('')}${texts.join('')}`);
writeFileSync(join(folder, 'index.html'), index.replace('<body ', '<body data-course="course/all.html" '));
