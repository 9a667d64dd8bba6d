// The story beside the scene: the headline, the main button, the phases with the captions so far, the details of the headline, and the safety
// verdict. See model/headline.js for the text of the captions.

import { buttonById, byId, setAttribute, setReason, setText } from '../dom.js';
import { hue, plural } from '../format.js';
import { momentOf, seenCaptions } from '../model/headline.js';
import { earlierRunOf, stepOf } from '../model/lesson.js';
import { html, nothing, render, repeat } from '../vendor/lit-html.js';
import { failureAhead } from './violation.js';

/**
 * A longer headline gets a smaller font, so that the button below it does not move.
 */
const LONG = 85;

/** @import { CaptionSteps } from '../controls/captions.js' */
/** @import { Caption, State, View } from '../types.d.ts' */

/** Whether the window is wide enough to list the captions below their phase. */
const HAS_COLUMN = matchMedia('(min-width: 1000px)');

export class Story {
  /** @param {CaptionSteps} steps */
  constructor(steps) {
    this.steps = steps;
    this.headline = byId('headline');
    this.question = byId('question');
    this.next = buttonById('next');
    this.nextLabel = /** @type {HTMLElement} */ (this.next.querySelector('strong'));
    this.nextAbout = /** @type {HTMLElement} */ (this.next.querySelector('small'));
    this.phases = [...byId('phases').querySelectorAll('button')];
    this.more = byId('more-text');
    this.facts = byId('more-facts');
    this.previousCaption = buttonById('caption-previous');
    this.nextCaption = buttonById('caption-next');
    this.previousCaption.addEventListener('click', () => steps.move(-1));
    this.nextCaption.addEventListener('click', () => steps.move(1));
    this.captions = byId('captions');
    this.captions.addEventListener('keydown', (event) => this.#moveWithin(event));
    this.captionsHome = /** @type {HTMLElement} */ (this.captions.parentElement);
    /** The id of the headline that the list last scrolled to. */
    this.inSight = '';
    new ResizeObserver(() => this.#scrollToHeadline()).observe(this.captions);
    this.captions.addEventListener('scroll', () => this.#hideCutCaption());
    this.safety = byId('safety');
  }

  /** @param {State} state */
  update(state) {
    const { view } = state;
    if (!view) return;
    const { completed, running, names, next } = view.phase;
    const phase = running > 0 ? 'busy' : String(completed);
    setAttribute(document.body, 'data-phase', phase);
    // Neither a scenario nor a run that starts with several shards has phases.
    const hasPhases = state.activity.tools(state).phases && Boolean(next || completed || running);
    byId('phases').toggleAttribute('hidden', !hasPhases);
    document.body.classList.toggle('no-phases', !hasPhases);
    this.phases.forEach((button, i) => {
      drawPhase(button, i + 1, names[i] ?? '', view);
    });
    const { label, about, type } = state.activity.next(state);
    setText(this.nextLabel, label);
    setText(this.nextAbout, about);
    // `aria-disabled` lets the button keep the focus, so that the next Enter continues.
    const isBusy = type === 'none' || state.isOpening;
    setAttribute(this.next, 'aria-disabled', isBusy ? 'true' : null);
    setReason(this.next, '', isBusy ? 'Wait until this is complete' : '');
    this.#drawSafety(view.safety, state);
    this.#drawCaption(state, view);
  }

  /**
   * @param {State} state
   * @param {View} view
   */
  #drawCaption(state, view) {
    const { captions, index, headline } = seenCaptions(state);
    if (!headline) return;
    const [{ id, text, details }, { activity }] = [headline, state];
    const [isFirst, isLast] = activity.followsText(state)
      ? [stepOf(state, -1) < 0, stepOf(state, 1) < 0]
      : [
          index <= 0 && earlierRunOf(state) < 0,
          index === captions.length - 1 && !activity.continuation(state),
        ];
    setReason(this.previousCaption, isFirst ? 'This is the first sentence' : '');
    setReason(this.nextCaption, isLast ? 'This is the last sentence' : '');
    // Until its first sentence, a scenario's question is the headline itself.
    const isChanged = activity.tools(state).resume;
    setText(
      this.question,
      (view.scenario?.title ?? '') + (isChanged ? ' (with your changes)' : ''),
    );
    this.question.classList.toggle('repeated', index < 0);
    render(fresh(details, emphasize(details, view)), this.more);
    setAttribute(this.headline, 'data-caption', id);
    const hasTimers = activity.tools(state).byHand && state.commands.includes('elect');
    const shown = hasTimers && headline.electionHint ? `${text} ${headline.electionHint}` : text;
    render(fresh(shown, emphasize(shown, view), shown.length > LONG ? 'long' : ''), this.headline);
    render(drawNames(headline, view), this.facts);
    // A statement changes with time, and the list must not contradict the headline.
    const current = captions.map((caption) => (caption.id === id ? { ...caption, text } : caption));
    this.#drawCaptions(state, current, index);
  }

  /**
   * Lists the captions of the phase, or of a scenario, as links to their moments.
   * @param {State} state
   * @param {Caption[]} captions
   * @param {number} index of the headline
   */
  #drawCaptions({ startOptions, isDetailed, view }, captions, index) {
    const { section, phase: told } = sectionOf(captions, index);
    // The narrator adds no captions for a phase that the reader has completed by hand.
    const phase = told && Math.max(told, view?.phase.completed ?? 0);
    const item = HAS_COLUMN.matches && !isDetailed ? this.phases[phase - 1]?.parentElement : null;
    const home = item ?? this.captionsHome;
    const hasFocus = this.captions.contains(document.activeElement);
    if (this.captions.parentElement !== home) home.append(this.captions);
    const start = startOptions?.scenario ? `scenario=${startOptions.scenario}&` : '';
    const shown = captions[index]?.id ?? '';
    const link = (/** @type {Caption} */ caption) => {
      const { id, text } = caption;
      const follow = (/** @type {MouseEvent} */ event) => {
        // With a modifier key, let the browser open the moment in another tab.
        if (event.ctrlKey || event.metaKey || event.shiftKey) return;
        event.preventDefault();
        this.steps.show(id);
      };
      const isShown = id === shown;
      return html`<li><a
          href="#${start}at=${momentOf(caption, captions) / 1e6}ms"
          aria-current=${isShown ? 'step' : nothing}
          tabindex=${isShown ? 0 : -1}
          @click=${follow}
        >${fresh(text, protect(text.replaceAll('**', '')))}</a></li>`;
    };
    render(
      repeat(section, ({ id }) => id, link),
      this.captions,
    );
    if (shown === this.inSight) return;
    this.inSight = shown;
    const current = /** @type {HTMLElement | null} */ (
      this.captions.querySelector('[aria-current]')
    );
    if (hasFocus) current?.focus({ preventScroll: true });
    this.#scrollToHeadline();
  }

  #scrollToHeadline() {
    const { captions } = this;
    const current = /** @type {HTMLElement | null} */ (captions.querySelector('[aria-current]'));
    // `scrollIntoView` would scroll the page, too.
    if (!current) return;
    captions.style.paddingBottom = '0';
    const { clientHeight, scrollHeight } = captions;
    const middle = current.offsetTop + current.offsetHeight / 2;
    const least = Math.min(middle - clientHeight / 2, scrollHeight - clientHeight);
    // Never cut off the first visible caption. At the end of the list, that takes some padding below.
    const links = /** @type {HTMLElement[]} */ ([...captions.querySelectorAll('a')]);
    const first = links.find((link) => link === current || link.offsetTop >= least);
    const top = least > 0 ? (first?.offsetTop ?? 0) : 0;
    captions.style.paddingBottom = `${Math.max(0, top + clientHeight - scrollHeight)}px`;
    captions.scrollTop = top;
    this.#hideCutCaption();
  }

  /** Hides a caption of which the lower edge of the list would show only a part. */
  #hideCutCaption() {
    const { scrollTop, clientHeight, style } = this.captions;
    const edge = scrollTop + clientHeight;
    const links = [...this.captions.querySelectorAll('a')];
    const top = links.find((link) => link.offsetTop + link.offsetHeight > edge + 1)?.offsetTop ?? 0;
    style.maskImage =
      top > scrollTop ? `linear-gradient(red ${top - scrollTop}px, transparent 0)` : '';
  }

  /** @param {KeyboardEvent} event */
  #moveWithin(event) {
    const by = /** @type {const} */ ({ ArrowUp: -1, ArrowDown: 1 })[event.key];
    if (!by) return;
    event.preventDefault();
    this.steps.move(by);
  }

  /**
   * @param {View['safety']} safety
   * @param {State} state
   */
  #drawSafety({ holds, properties, checks, violation }, state) {
    const { isDetailed, commentary } = state;
    const isRecorded = state.source.kind === 'recording';
    const failsLater = failureAhead(state) !== null;
    const property = violation?.id ? `${violation.id} ${violation.name}: ` : '';
    const found = violation ? property + violation.text : '';
    const counts = `${plural(properties, 'property', 'properties')} · ${plural(checks, 'check', 'checks')}`;
    const [verdict, detail] = this.safety.children;
    if (!verdict || !detail) return;
    const passed = isRecorded || failsLater ? 'No violation so far' : 'Safety holds';
    // A lesson must not teach that a rule for progress is one for safety.
    const isStalled = commentary?.ruleOff && violation?.isAboutProgress;
    setText(verdict, holds ? passed : isStalled ? 'No progress' : 'Violation');
    const checked = isDetailed || failsLater ? counts : 'no committed data lost';
    const result = holds ? (isRecorded ? 'equal entries, durable logs' : checked) : found;
    setText(
      detail,
      commentary?.ruleOff ? `${holds ? 'so far' : 'expected'}: a rule is off` : result,
    );
    setAttribute(this.safety, 'class', `safety ${holds ? 'holds' : 'violated'}`);
    setAttribute(this.safety, 'title', holds ? counts : found);
  }
}

/**
 * The captions of the phase to which a caption belongs, with those of faults after it; all captions of a scenario.
 * @param {Caption[]} captions
 * @param {number} index
 */
function sectionOf(captions, index) {
  const phase = captions.slice(0, index + 1).findLast((caption) => caption.phase > 0)?.phase ?? 0;
  const first = phase > 0 ? captions.findIndex((caption) => caption.phase === phase) : 0;
  const next = captions.findIndex((caption, i) => i > index && caption.phase > phase);
  return { phase, section: captions.slice(first, next < 0 ? undefined : next) };
}

/**
 * @param {HTMLButtonElement} button
 * @param {number} phase
 * @param {string} name
 * @param {View} view
 */
function drawPhase(button, phase, name, { phase: { completed, running, costs } }) {
  const current = running || completed;
  const isDone = phase < current || (completed === 4 && running === 0);
  const [mark, label] = button.children;
  if (mark) setText(mark, isDone ? '✓' : String(phase));
  if (label) setText(label, name);
  const now = phase === current ? `now${running ? ' running' : ''}` : '';
  setAttribute(button, 'class', isDone ? 'done' : now);
  setAttribute(button, 'aria-current', phase === current ? 'step' : null);
  const digest = costs.find((cost) => cost.phase === phase)?.digest;
  const back = `Go back to phase ${phase}. At its end, the digest was ${digest}`;
  setAttribute(button, 'title', digest ? back : `Run up to phase ${phase}`);
}

/**
 * What OpenRaft and TiKV call the subject of a caption.
 * @param {Caption} caption
 * @param {View} view
 */
export function drawNames({ call, callItem = '', tikv }, { openraft, scenario }) {
  const property = scenario?.property;
  return html`${call ? drawCall(call, callItem, openraft) : nothing}
    ${tikv ? html`<span class="soft">TiKV: ${tikv}</span>` : nothing}
    ${property ? html`<span class="soft">Checked throughout the run: ${property}</span>` : nothing}`;
}

/**
 * The OpenRaft call behind a caption, as a link to a search in its documentation.
 * @param {string} call
 * @param {string} name its item in that documentation
 * @param {string} version the exact one that runs here
 */
function drawCall(call, name, version) {
  if (!name || !version) return html`<code translate="no">${call}</code>`;
  const href = `https://docs.rs/openraft/${version}/openraft/?search=${encodeURIComponent(name)}`;
  const title = `${name} in the documentation of OpenRaft ${version}, in another tab`;
  return html`<span><span class="soft">OpenRaft:</span> <a href=${href} title=${title} target="_blank" rel="noreferrer"><code translate="no">${call}</code></a></span>`;
}

/**
 * Gives each sentence an element of its own. A browser's translation rearranges the old one's content.
 * @param {string} text
 * @param {unknown} content
 */
export function fresh(text, content, look = '') {
  return repeat(
    [text],
    (key) => key,
    () => html`<span class=${look || nothing}>${content}</span>`,
  );
}

/**
 * Keeps names from being translated, and ranges from being broken.
 * @param {string} text
 */
function protect(text) {
  return text
    .split(/\b(\d+–\d+|n\d+|shard_\w+)\b/)
    .map((part, i) =>
      i % 2 === 0 ? part : html`<span class="unbroken" translate="no">${part}</span>`,
    );
}

/**
 * Renders `**…**` in bold, in the colour of the shard that it names or whose leader it names. With only one shard, it
 * always has that shard's colour.
 * @param {string} text
 * @param {View} view
 */
export function emphasize(text, { shards }) {
  return text.split(/(\*\*[^*]+\*\*)/).map((part, i) => {
    if (i % 2 === 0) return protect(part);
    const words = part.slice(2, -2);
    const named = shards.find(({ name, leader }) => words === name || words === `n${leader}`);
    const shard = shards.length === 1 ? shards[0] : named;
    return html`<strong class=${shard ? hue(shard.id) : nothing}>${protect(words)}</strong>`;
  });
}
