// A lesson, or the sentences of any other run, as a page without scripts that has a picture for each stop.

import { html, nothing, render } from '../vendor/lit-html.js';
import { drawLogs } from '../view/homework.js';
import { drawProse, textOf } from '../view/prose.js';
import { pictureOf } from './pictures.js';

/** @import { Session } from '../session.js' */
/** @import { Store } from '../state.js' */
/** @import { ArticleQuestion, ArticleSection, Caption } from '../types.d.ts' */
/** @import { CaptionSteps } from './captions.js' */

/** A picture with more nodes gets the whole width of the paper. */
const NARROW_NODES = 4;
const STYLE = `
html{color-scheme:light dark;font:17px/1.55 system-ui,sans-serif}
body{max-width:42em;margin:2em auto;padding:0 1em}
h1,h2,h3{line-height:1.25;break-after:avoid}h3{margin:1.8em 0 .5em;font-size:1.1em}
.stop h3{font-weight:500}.paper{margin-top:-.6em;opacity:.75}
img{display:block;max-width:100%;margin:auto;border-radius:8px}
.ask{padding:0 1em .8em;border:1px solid #8888;border-radius:8px;break-inside:avoid}
.answers{display:none}article+article{margin-top:4em}pre{white-space:pre-wrap}td,th{padding:.2em .6em;text-align:left}
@media print{html{font-size:10.5pt}body{max-width:none;margin:0}nav{display:none}h3{margin-top:.9em}@page{margin:12mm 16mm}
.chapter{break-before:page}.stop{display:flow-root;break-inside:avoid}
img{float:right;width:55%;margin:0 0 .6em 1em}.wide img{float:none;width:78%;margin:0 auto}.ask{margin-top:.6em}
a{color:inherit;text-decoration:none}details{display:none}.answers{display:block;font-size:9pt}p{orphans:3}h3+p{break-inside:avoid}}`;

/**
 * Visits each stop, and then returns to this moment.
 * @param {Store} store
 * @param {Session} session
 * @param {CaptionSteps} captions
 */
export async function handoutOf(store, session, captions) {
  const [left, { article, seenCaptions, view }] = [await session.runs.save(), store.state];
  const sections =
    article?.sections ??
    seenCaptions.flatMap((it, i) => sectionsOf(it, seenCaptions[i - 1], view?.phase.names ?? []));
  const name = article?.runs[0] ?? view?.scenario?.name ?? 'phases';
  const [page = ''] = location.href.split(/[?#]/, 1);
  const isWide = (view?.nodes.length ?? 0) > NARROW_NODES;
  document.body.dataset.picture = isWide ? 'wide' : 'narrow';
  const parts = [];
  for (const [i, section] of sections.entries()) {
    let picture = '';
    if (section.stop) {
      await (article ? captions.lesson?.show(i, false) : captions.show(section.stop.id));
      await session.playback.pause();
      picture = await takePicture(store);
    }
    const id = `${article?.runs[section.run] ?? name}-${section.stop?.id ?? slugOf(section)}`;
    parts.push(drawSection(section, id, picture, page));
  }
  delete document.body.dataset.picture;
  if (left) await session.runs.reopen(left);
  const title = article?.title ?? view?.scenario?.title ?? 'How does a hot shard split and move?';
  const root = document.createElement('main');
  render(
    html`<article id=${name} class=${isWide ? 'wide' : nothing}><h2>${title}</h2>${article?.paper ? html`<p class="paper">${article.paper}</p>` : nothing}${parts}${drawAnswers(sections)}</article>`,
    root,
  );
  const head = Object.assign(document.createElement('title'), { textContent: title }).outerHTML;
  return `<!doctype html>
<html lang="en"><head><meta charset="utf-8"><meta name="viewport" content="width=device-width, initial-scale=1">
${head}<style>${STYLE}</style></head>
<body>${root.outerHTML.replaceAll(/<!--.*?-->/gs, '')}</body></html>
`;
}

/**
 * A sentence as a stop, below the name of its phase if it is the first one there.
 * @param {Caption} caption
 * @param {Caption | undefined} before
 * @param {string[]} phases
 * @returns {ArticleSection[]}
 */
function sectionsOf({ id, text, details, phase }, before, phases) {
  const [heading = '', body = ''] = [text, details].map((it) => it.replaceAll('**', ''));
  const paragraph = { tag: 'p', link: '', start: 0, children: [body] };
  const plain = { run: 0, body: [], stop: null, question: null, task: null, goal: null };
  const stop = { id, atNs: 0, spans: [], deviation: null };
  const title = { ...plain, heading: [`Phase ${phase}: ${phases[phase - 1]}`] };
  const section = { ...plain, heading: [heading], body: [paragraph], stop };
  return phase > 0 && phase !== before?.phase ? [title, section] : [section];
}

/** @param {ArticleSection} section */
function slugOf({ heading }) {
  return (textOf(heading).toLowerCase().match(/\w+/g) ?? []).join('-');
}

/** @param {Store} store */
async function takePicture(store) {
  // One frame lays out the page, and the next ones fit the scene to it.
  for (let frame = 0; frame < 3; frame += 1) await new Promise(requestAnimationFrame);
  const picture = await pictureOf('scene', 'svg', store.state.commentary?.ruleOff);
  return `data:image/svg+xml,${encodeURIComponent((await picture?.text()) ?? '')}`;
}

/**
 * @param {ArticleSection} section
 * @param {string} id
 * @param {string} picture
 * @param {string} page
 */
function drawSection({ heading, body, question, task, goal }, id, picture, page) {
  const hasHeading = heading.length > 0;
  return html`<section id=${hasHeading ? id : nothing} class=${picture ? 'stop' : nothing}>${hasHeading ? html`<h3>${drawProse(heading, page)}</h3>` : nothing}${picture ? html`<img alt="The cluster: ${textOf(heading)}" src=${picture}>` : nothing}${drawProse(body, page)}</section>${question ? drawQuestion(question) : nothing}${task ? [picture ? drawLogs(task.logs) : nothing, drawList(task.text, task.answers)] : nothing}${goal ? drawList('Your goal', goal.items) : nothing}`;
}

/**
 * @param {string} title
 * @param {string[]} items
 */
function drawList(title, items) {
  return html`<div class="ask"><p><b>${title}</b></p><ul>${items.map((it) => html`<li>${it}</li>`)}</ul></div>`;
}

/** @param {ArticleQuestion} question */
function drawQuestion(question) {
  const { text, answers } = question;
  return html`<div class="ask"><p><b>${text}</b></p><ul>${answers.map(([words]) => html`<li>${words}</li>`)}</ul><details><summary>Answer</summary>${drawRight(question)}</details></div>`;
}

/**
 * On paper, the answers stand at the end.
 * @param {ArticleSection[]} sections
 */
function drawAnswers(sections) {
  const all = sections.flatMap(({ question }) =>
    question ? html`<li>${drawRight(question)}</li>` : [],
  );
  return all.length > 0
    ? html`<div class="answers"><h3>Answers</h3><ol>${all}</ol></div>`
    : nothing;
}

/** @param {ArticleQuestion} question */
function drawRight({ answers }) {
  const right = answers.filter(([, isRight]) => isRight);
  return right.map(([words, , reason]) => html`<b>${words}.</b> ${reason} `);
}
