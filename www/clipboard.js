// Copies text to the clipboard.

/**
 * Copies text, which may still be a pending promise. Safari allows copying only while it handles a click, so callers
 * must not await anything first.
 * @param {string | Promise<string>} text
 * @returns {Promise<boolean>} whether it was copied; false also if the text could not be made
 */
export async function copy(text) {
  try {
    if (typeof text === 'string') await navigator.clipboard.writeText(text);
    else if (typeof ClipboardItem === 'undefined') await navigator.clipboard.writeText(await text);
    else {
      const type = 'text/plain';
      const blob = text.then((made) => new Blob([made], { type }));
      await navigator.clipboard.write([new ClipboardItem({ [type]: blob })]);
    }
    return true;
  } catch {
    return false;
  }
}
