// The text of the Script tab. Another script can replace it, but what the reader has typed can always be brought back.
// Both survive a reload, in the tab's session storage.

import { buttonById, byId } from '../dom.js';

const [TEXT, DRAFTS] = ['shardscope-script', 'shardscope-drafts'];
/** Nobody clicks back through more. */
const DRAFTS_MAX = 20;

export const editor = /** @type {HTMLTextAreaElement} */ (byId('script-text'));

const kept = {
  /** The typed texts that were replaced, the newest last. */
  drafts: /** @type {string[]} */ ([]),
  /** The last text that the page has put into the editor. */
  given: '',
  /** The script that leads to the moment at which the text was run, and the history entry of that run. */
  tried: { prelude: '', entry: '' },
};

/**
 * Whether a text is a lesson, and not a plain script. Only a lesson has Markdown's code blocks.
 * @param {string} text
 */
export const isLesson = (text) => /^\s*[`~]{3,}\s*(setup|run)/im.test(text);

/** @param {string} example the text of a new tab */
export function wireEditor(example) {
  try {
    editor.value = sessionStorage.getItem(TEXT) ?? '';
    Object.assign(kept, JSON.parse(sessionStorage.getItem(DRAFTS) ?? '{}'));
  } catch {
    // Storage is denied.
  }
  if (!editor.value) [editor.value, kept.given] = [example, example];
  addEventListener('pagehide', () => {
    try {
      sessionStorage.setItem(TEXT, editor.value);
      sessionStorage.setItem(DRAFTS, JSON.stringify(kept));
    } catch {
      // Storage is denied or full.
    }
  });
  buttonById('script-back').addEventListener('click', () => {
    const draft = kept.drafts.pop() ?? '';
    // Repeated clicks go round all typed texts.
    if (isTyped()) kept.drafts.unshift(editor.value);
    show(draft, '');
    editor.focus();
  });
  drawButton();
}

/** @param {string} script */
export function showScript(script) {
  if (isTyped() && editor.value !== script)
    kept.drafts = [...kept.drafts, editor.value].slice(-DRAFTS_MAX);
  show(script, script);
}

/**
 * Notes where the text was run.
 * @param {string | null} prelude the script that leads there; `null` for the start of the run
 */
export function noteTry(prelude) {
  kept.tried = { prelude: prelude ?? '', entry: prelude === null ? '' : history.state?.key };
}

/** The script that leads to the moment of this run at which the text was tried; `null` if it was not. */
export function preludeOfTry() {
  return kept.tried.entry === history.state?.key ? kept.tried.prelude : null;
}

function isTyped() {
  return editor.value !== kept.given && editor.value.trim() !== '';
}

/**
 * @param {string} text
 * @param {string} given
 */
function show(text, given) {
  editor.value = text;
  // The field changes line ends.
  kept.given = given && editor.value;
  noteTry(null);
  drawButton();
}

function drawButton() {
  buttonById('script-back').hidden = kept.drafts.length === 0;
}
