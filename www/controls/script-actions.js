// Saves a script as a scenario, or shares it as a link or a file.

import { copy } from '../clipboard.js';
import { buttonById } from '../dom.js';
import { editor, isLesson, preludeOfTry } from './editor.js';
import { save } from './files.js';
import { ownScenarios, saveScenario } from './own-scenarios.js';
import { orShowMistake } from './script.js';
import { scriptHash } from './script-links.js';

/** @import { Session } from '../session.js' */
/** @import { Store } from '../state.js' */

/**
 * @param {Store} store
 * @param {Session} session
 */
export function wireScriptActions(store, session) {
  /** The script with the options and the earlier commands that it depends on, so that it gives the same run everywhere. */
  const complete = () => session.query('completeScript', editor.value, preludeOfTry());
  /** The title of the saved scenario that the next click replaces. */
  let replaced = '';
  const saveAsScenario = async () => {
    const script = await complete();
    const title = await session.query('scriptTitle', script);
    if (!title) throw new Error('begin the script with a title, such as: title "Who takes over?"');
    const saved = ownScenarios().find((scenario) => scenario.title === title);
    if (saved && saved.script !== script && replaced !== title) {
      replaced = title;
      throw new Error(`there is a scenario "${title}" already: save again to replace it`);
    }
    saveScenario({ title, script });
    replaced = '';
    store.set({ notice: 'Saved: you will find it under Scenarios' });
  };
  const linkToScript = async () => {
    const link = new URL(await scriptHash(session, await complete()), location.href);
    const seed = new URLSearchParams(link.search).get('seed');
    link.search = seed ? `?seed=${seed}` : '';
    return link.href;
  };
  const copyLink = async () => {
    const link = linkToScript();
    const isCopied = await copy(link);
    await link;
    if (!isCopied) throw new Error('the browser does not allow this page to copy');
    store.set({ notice: 'Link copied: it runs this script' });
  };
  const saveAsFile = async () => {
    const title = await session.query('scriptTitle', editor.value).catch(() => '');
    const name = title
      .toLowerCase()
      .replace(/[^\p{L}\p{N}]+/gu, '-')
      .replace(/^-|-$/g, '');
    // A script with a mistake is saved as it is.
    const script = await complete().catch(() => editor.value);
    save(new Blob([script]), `${name || 'script'}.${isLesson(script) ? 'md' : 'txt'}`);
  };
  buttonById('script-save').addEventListener('click', () =>
    orShowMistake(session, 'Not saved.', saveAsScenario),
  );
  buttonById('script-link').addEventListener('click', () =>
    orShowMistake(session, 'No link.', copyLink),
  );
  buttonById('script-file').addEventListener('click', saveAsFile);
}
