// Stores the user's settings in the browser's local storage. Without storage, a setting lasts until the page is closed.

/**
 * @param {string} key
 * @returns {string} '' if nothing is stored
 */
export function remembered(key) {
  try {
    return localStorage.getItem(key) ?? '';
  } catch {
    return '';
  }
}

/**
 * @param {string} key
 * @param {string} value
 * @returns {boolean} false if the storage is denied or full
 */
export function remember(key, value) {
  try {
    localStorage.setItem(key, value);
    return true;
  } catch {
    return false;
  }
}

export function rememberedKeys() {
  try {
    return Object.keys(localStorage);
  } catch {
    return [];
  }
}
