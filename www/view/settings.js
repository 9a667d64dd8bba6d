// A form with the settings of a run. The user edits them, or takes another system's defaults, and replays the same
// scenario with them.

import { html } from '../vendor/lit-html.js';

/** @import { Countermeasure, Setting } from '../types.d.ts' */

/** The field for any other change. */
const OTHER = 'other';

/**
 * @param {Setting[]} settings
 * @param {(measure: Countermeasure) => void} onTry its change is '' if nothing differs
 */
export function drawSettings(settings, onTry) {
  const systems = new Set(
    settings.flatMap(({ elsewhere }) => elsewhere.map(({ system }) => system)),
  );
  /** @type {(form: HTMLFormElement | null, name: string) => HTMLInputElement} */
  const field = (form, name) => /** @type {HTMLInputElement} */ (form?.elements.namedItem(name));
  const preset = (/** @type {string} */ system) => (/** @type {Event} */ event) => {
    const { form } = /** @type {HTMLButtonElement} */ (event.target);
    for (const { name, value, elsewhere } of settings)
      field(form, name).value = elsewhere.find((one) => one.system === system)?.default ?? value;
  };
  const submit = (/** @type {SubmitEvent} */ event) => {
    event.preventDefault();
    const typed = (/** @type {string} */ name) =>
      field(/** @type {HTMLFormElement} */ (event.target), name).value.trim();
    const changed = settings.filter(({ name, value }) => typed(name) !== value);
    const lines = [...changed.map(({ name }) => `${name} = ${typed(name)}`), typed(OTHER)];
    const change = lines.filter(Boolean).join('; ');
    onTry({ name: change, change, cost: '' });
  };
  const draw = (/** @type {Setting} */ { name, value, elsewhere }) =>
    html`<label>
      ${name}<input name=${name} .value=${value} autocomplete="off" autocapitalize="off" spellcheck="false" />
      <small class="soft">${elsewhere.map((one) => `${one.system}: ${one.name}`).join(' · ')}</small>
    </label>`;
  return html`<form @submit=${submit}>
    <p class="row">
      Defaults of
      ${[...systems].map((system) => html`<button type="button" @click=${preset(system)}>${system}</button>`)}
      <span class="soft">The nodes still run OpenRaft, which waits for a lease before its election timeout.</span>
    </p>
    <div class="settings">
      ${settings.map(draw)}
      <label>
        another option or command<input name=${OTHER} autocomplete="off" autocapitalize="off" spellcheck="false" />
        <small class="soft">A command comes one second before the last fault.</small>
      </label>
    </div>
    <button type="submit" class="primary">Try these settings</button>
  </form>`;
}
