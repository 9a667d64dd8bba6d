// What the copied Rust test asserts. Proposes what held in this run, and lets the user change it.

import { byId, fieldOf } from '../dom.js';
import { html, render } from '../vendor/lit-html.js';

/** @import { Session } from '../session.js' */
/** @import { Operation, TestAssertions } from '../types.d.ts' */

/** The user can choose among the operations of this final part of the run. */
const SPAN_NS = 1e9;
/**
 * Operations are listed in this order, because the failed ones are the most likely to show a bug.
 */
const STATUSES = ['failed', 'unknown', 'done', 'waiting'];
/** The default limit for the longest outage. */
const OUTAGE_MS = 1000;

/**
 * @param {Session} session
 * @returns {() => Promise<TestAssertions>} the assertions as chosen now
 */
export function wireAssertions(session) {
  /**
   * The user's changes since the Share sheet was opened. All other assertions are derived from
   * the run.
   */
  /** @type {Partial<TestAssertions>} */
  let changes = {};
  const choose = async () => ({ ...(await session.query('testAssertions')), ...changes });
  const draw = async () => {
    const { operations } = await session.query('operations', SPAN_NS);
    operations.sort((a, b) => STATUSES.indexOf(a.status) - STATUSES.indexOf(b.status));
    render(drawAssertions(await choose(), operations, change), byId('assertions'));
  };
  const change = (/** @type {Partial<TestAssertions>} */ patch) => {
    Object.assign(changes, patch);
    draw();
  };
  byId('share-dialog').addEventListener('beforetoggle', () => {
    changes = {};
    draw();
  });
  return choose;
}

/**
 * @param {TestAssertions} chosen
 * @param {Operation[]} operations
 * @param {(patch: Partial<TestAssertions>) => void} change
 */
function drawAssertions(chosen, operations, change) {
  const ids = operations.map(({ client, serial }) => [client, serial]);
  /**
   * @param {keyof TestAssertions} name
   * @param {string} text
   * @param {unknown} on its value when it is checked
   * @param {unknown} [off]
   */
  const check = (name, text, on = true, off = false) =>
    html`<label class="check"><input type="checkbox" .checked=${chosen[name] !== off} @change=${(/** @type {Event} */ event) => change({ [name]: fieldOf(event).checked ? on : off })}> ${text}</label>`;
  return html`
    <p>${check('noViolation', 'no property is violated')}</p>
    <p>
      ${check('maxOutageMs', 'no shard is unavailable for more than', OUTAGE_MS, null)}
      <input type="number" min="0" aria-label="Longest outage in ms" .value=${String(chosen.maxOutageMs ?? '')} @change=${(/** @type {Event} */ event) => change({ maxOutageMs: Math.abs(Math.round(Number(fieldOf(event).value))) })}> ms
    </p>
    <p>${check('noFailure', 'no operation fails')}</p>
    <p>
      ${check('answered', 'this operation is answered:', ids[0], null)}
      <select aria-label="Operation" @change=${(/** @type {Event} */ event) => change({ answered: /** @type {[number, number]} */ (ids[fieldOf(event).selectedIndex]) })}>
        ${operations.map(({ client, text, status }, i) => html`<option .selected=${String(ids[i]) === String(chosen.answered)}>client ${client}: ${text}${status === 'done' ? '' : `, ${status}`}</option>`)}
      </select>
    </p>
    <p>${check('sameDigest', 'the digest is the same (only in this build)')}</p>`;
}
