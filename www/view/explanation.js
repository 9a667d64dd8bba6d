// The dialog that explains the headline: its details, the Rust code that has just run, and the names that OpenRaft and TiKV use. The code
// is loaded when it is first needed. In a wide window, the dialog stands beside the scene, and on a phone below it.

import { buttonById, byId } from '../dom.js';
import { seenCaptions, stopOf } from '../model/headline.js';
import { html, nothing, render } from '../vendor/lit-html.js';
import { drawDeviation } from './deviations.js';
import { highlight } from './highlight.js';
import { drawNames, emphasize, fresh } from './story.js';

/** @import { CaptionSteps } from '../controls/captions.js' */
/** @import { Session } from '../session.js' */
/** @import { Store } from '../state.js' */
/** @import { Excerpt, State } from '../types.d.ts' */

/** Whether the page makes room for the dialog. Otherwise the dialog is modal. */
const IS_DOCKED = matchMedia('(min-width: 1200px), (max-width: 559px) and (min-height: 500px)');

export class Explanation {
  /**
   * @param {Store} store
   * @param {Session} session
   * @param {CaptionSteps} steps
   */
  constructor(store, session, steps) {
    this.store = store;
    this.steps = steps;
    this.dialog = /** @type {HTMLDialogElement} */ (byId('explain-dialog'));
    /** @type {Record<string, Excerpt>} */
    this.excerpts = {};
    /** @type {Promise<void> | null} */
    this.loading = null;
    const button = buttonById('explain');
    button.disabled = false;
    button.addEventListener('click', () => {
      if (this.dialog.open) return this.dialog.close();
      session.playback.pause();
      // After a failure, opening the dialog tries again.
      this.loading = null;
      this.dialog.setAttribute('closedby', IS_DOCKED.matches ? 'none' : 'any');
      if (IS_DOCKED.matches) this.dialog.show();
      else this.dialog.showModal();
      return store.set({});
    });
    // With `:has()` on `body` instead, each new message would restyle the whole page.
    const makeRoom = () => document.body.classList.toggle('explaining', this.dialog.open);
    new MutationObserver(makeRoom).observe(this.dialog, { attributeFilter: ['open'] });
    IS_DOCKED.addEventListener('change', () => this.dialog.close());
  }

  /**
   * The code of a caption; `undefined` until it is loaded.
   * @param {string} stop
   */
  excerptOf(stop) {
    this.loading ??= import('./excerpts.js').then(
      ({ EXCERPTS }) => {
        this.excerpts = EXCERPTS;
        this.store.changed();
      },
      () => {},
    );
    return this.excerpts[stop];
  }

  /** @param {State} state */
  update(state) {
    const { view } = state;
    const { headline } = seenCaptions(state);
    const stop = stopOf(state);
    const body = byId('explain-body');
    render(drawDeviation(headline), byId('more-deviation'));
    if (!this.dialog.open || !view || !headline) return render(nothing, body);
    const subject = state.article?.rule || stop;
    const excerpt = subject ? this.excerptOf(subject) : undefined;
    const move = (/** @type {1 | -1} */ by, /** @type {string} */ name) => {
      const isOff = buttonById(`caption-${name.toLowerCase()}`).disabled;
      return html`<button type="button" aria-disabled=${isOff} @click=${() => isOff || this.steps.move(by)}>${name} step</button>`;
    };
    return render(
      html`<p class="row">${move(-1, 'Previous')}${move(1, 'Next')}</p>
        <p class="sentence">${fresh(headline.text, emphasize(headline.text, view))}</p>
        <p>${fresh(headline.details, emphasize(headline.details, view))}</p>
        ${excerpt ? drawExcerpt(excerpt, Boolean(state.commentary?.ruleOff)) : nothing}
        <p class="calls">${drawNames(headline, view)}</p>
        ${drawDeviation(headline)}`,
      body,
    );
  }
}

/**
 * @param {Excerpt} excerpt
 * @param {boolean} isRuleOff
 */
function drawExcerpt({ file, name, code, ruleLines }, isRuleOff) {
  const line = (/** @type {string} */ text, /** @type {number} */ number) => {
    const indent = text.length - text.trimStart().length;
    const [margin, rest] = [text.slice(0, indent), text.slice(indent)];
    const ofRule = isRuleOff
      ? html`${margin}<del>${rest}</del>`
      : html`${margin}<mark>${rest}</mark>`;
    return html`<span class="line" .style=${`--indent: ${indent}ch`}>${ruleLines?.includes(number) ? ofRule : highlight(text)}${'\n'}</span>`;
  };
  const ofRule = isRuleOff ? 'The lines that are switched off' : 'The lines of the rule';
  return html`<h3>${ruleLines ? ofRule : 'The code that ran'}: <code>${name}()</code> <span class="soft">in ${file}</span></h3>
    <pre translate="no" tabindex="0" role="region" aria-label="Rust code"><code>${code.split('\n').map(line)}</code></pre>`;
}
