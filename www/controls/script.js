// The Script tab: an editor for scripts. If a script has an error, nothing runs, and the line is selected.

import { buttonById, byId, setText } from '../dom.js';
import { sentenceOf } from '../format.js';
import { pageSource } from '../source.js';
import { html, render } from '../vendor/lit-html.js';
import { editor, noteTry, showScript, wireEditor } from './editor.js';

/** @import { Session } from '../session.js' */
/** @import { CommandReference, State } from '../types.d.ts' */

const EXAMPLE = `# A fault script for any run: change it, and run it.
heal
say "In a moment, **shard_a** loses its leader"
after 500 ms crash leader of shard_a for 5 s
say "The old leader is **back**"
after 1 s transfer_leader shard_a follower of shard_a
when role_changed say "The leadership moves on"
wait 1 s
`;

/** The example for a user's application, which is a single group. */
const OWN_EXAMPLE = EXAMPLE.replace('**shard_a** loses', '**the group** loses')
  .replaceAll(' of shard_a', '')
  .replaceAll('shard_a', 'group');

function clearProblem() {
  setText(byId('script-problem'), '');
  editor.removeAttribute('aria-invalid');
}

/**
 * Runs an action on the script. If the script has an error, shows the error and selects its line.
 * @param {Session} session
 * @param {string} failed the sentence that says what was not done
 * @param {() => unknown} work
 */
export async function orShowMistake(session, failed, work, fromStart = true) {
  clearProblem();
  try {
    await work();
  } catch (error) {
    const reason = sentenceOf(error).replace(/\.$/, '');
    const sentence = reason.charAt(0).toUpperCase() + reason.slice(1).replace(/[^.?]$/, '$&.');
    setText(byId('script-problem'), `${failed} ${sentence}`);
    editor.setAttribute('aria-invalid', 'true');
    const line = await session.query('lineOfMistake', editor.value, fromStart).catch(() => 0);
    selectLine(line ?? 0);
  }
}

/** @param {Session} session */
export function wireScript(session) {
  /** The run to which the displayed error belongs. */
  let run = 0;
  wireEditor(pageSource().isSharded ? EXAMPLE : OWN_EXAMPLE);
  const runScript = async (/** @type {boolean} */ fromStart) => {
    const { state } = session.store;
    // The new run lacks the logs that the reader has set, so the script itself must give them.
    if (fromStart && state.activity.tools(state).setLogs)
      editor.value = await session.query('completeScript', editor.value, null);
    const links = fromStart && /```|~~~/.test(editor.value) && (await import('./script-links.js'));
    if (links && (await links.openOwnHomework(session, editor.value, 'the Script tab'))) return;
    if (fromStart) await session.runs.restartWith(editor.value);
    noteTry(fromStart ? null : await session.commands.runScript(editor.value));
  };
  const start = (/** @type {boolean} */ fromStart) =>
    orShowMistake(session, 'Nothing was run.', () => runScript(fromStart), fromStart);
  editor.addEventListener('input', () => editor.removeAttribute('aria-invalid'));
  buttonById('script-run').addEventListener('click', () => start(false));
  buttonById('script-restart').addEventListener('click', () => start(true));
  /** The generated script of the run. Until the user edits it, new commands are appended. */
  let written = '';
  let commandsWritten = 0;
  const write = async () => {
    commandsWritten = session.store.state.commandCount;
    written = (await session.query('script')) || '# Nothing was done yet.\n';
    showScript(written);
  };
  buttonById('script-of-run').addEventListener('click', async () => {
    await write();
    clearProblem();
  });
  const examples = /** @type {HTMLSelectElement} */ (byId('script-examples'));
  const insertExample = () => insertLine(examples.value);
  buttonById('script-insert').addEventListener('click', insertExample);
  examples.addEventListener('dblclick', insertExample);
  let hasExamples = false;
  return {
    /** @param {State} state */
    update({ runId, tab, commandCount }) {
      if (runId !== run) clearProblem();
      run = runId;
      if (tab !== 'script') return;
      if (!hasExamples) session.query('commandReference').then((all) => fill(examples, all));
      hasExamples = true;
      if (editor.value === written && commandCount !== commandsWritten) write();
    },
  };
}

/**
 * @param {HTMLSelectElement} list
 * @param {CommandReference[]} commands
 */
function fill(list, commands) {
  const topics = [...new Set(commands.map(({ topic }) => topic))];
  const option = (/** @type {CommandReference} */ { example, does }) =>
    html`<option value=${example}>${example}: ${does}</option>`;
  const group = (/** @type {string} */ topic) =>
    html`<optgroup label=${topic}>${commands.filter((command) => command.topic === topic).map(option)}</optgroup>`;
  render(topics.map(group), list);
}

/**
 * Inserts a line at the cursor, or after the line that it is in.
 * @param {string} line
 */
function insertLine(line) {
  if (!line) return;
  editor.focus();
  const { value, selectionStart: at } = editor;
  const isAtStart = at === 0 || value[at - 1] === '\n';
  const end = isAtStart ? at : value.indexOf('\n', at) + 1 || value.length;
  const isOpen = end > 0 && value[end - 1] !== '\n';
  editor.setSelectionRange(end, end);
  editor.setRangeText(`${isOpen ? '\n' : ''}${line}\n`, end, end, 'end');
  editor.dispatchEvent(new Event('input', { bubbles: true }));
}

/**
 * @param {number} line from 1
 */
function selectLine(line) {
  if (line < 1) return;
  const lines = editor.value.split('\n');
  const start = lines.slice(0, line - 1).reduce((sum, before) => sum + before.length + 1, 0);
  // A browser scrolls to the caret when a field gets the focus, but not to a selection.
  editor.blur();
  editor.setSelectionRange(start, start);
  editor.focus();
  editor.setSelectionRange(start, start + (lines[line - 1]?.length ?? 0));
}
