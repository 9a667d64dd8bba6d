// The user's own scenarios: scripts with a title, in this browser's local storage. All tabs share them.

const KEY = 'shardscope-scenarios';
/** A longer list would be too hard to browse. */
const SCENARIOS_MAX = 100;

/** @typedef {{ title: string, script: string }} OwnScenario */

/**
 * All saved scenarios, the newest first. Without storage, there are none.
 * @returns {OwnScenario[]}
 */
export function ownScenarios() {
  try {
    const all = JSON.parse(localStorage.getItem(KEY) ?? '[]');
    const isScenario = (/** @type {any} */ item) =>
      typeof item?.title === 'string' && typeof item?.script === 'string';
    return Array.isArray(all) ? all.filter(isScenario) : [];
  } catch {
    return [];
  }
}

/**
 * Saves a scenario. It replaces the one with the same title.
 * @param {OwnScenario} scenario
 * @param {number} [at] its place in the list
 * @throws {Error} with a message for the user, if the browser does not store it
 */
export function saveScenario(scenario, at = 0) {
  const others = ownScenarios().filter(({ title }) => title !== scenario.title);
  if (others.length >= SCENARIOS_MAX)
    throw new Error(`There are ${SCENARIOS_MAX} scenarios already: delete one first.`);
  store(others.toSpliced(at, 0, scenario));
}

/**
 * @param {string} title
 * @throws {Error} as `saveScenario`
 */
export function deleteScenario(title) {
  store(ownScenarios().filter((scenario) => scenario.title !== title));
}

/** @param {OwnScenario[]} scenarios */
function store(scenarios) {
  try {
    localStorage.setItem(KEY, JSON.stringify(scenarios));
  } catch (error) {
    const isFull = error instanceof DOMException && error.name === 'QuotaExceededError';
    throw new Error(
      isFull
        ? 'The storage of this browser is full: delete a scenario, or save this one as a file.'
        : 'This browser stores nothing for this page: save the script as a file or as a link.',
    );
  }
}
