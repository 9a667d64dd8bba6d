// Reads text files.

/**
 * Reads a file in UTF-8, or in the encoding that its byte order mark names. `Blob.text()` would ignore that mark.
 * @param {Blob} file
 * @returns {Promise<string>}
 */
export function readText(file) {
  return new Promise((resolve, reject) => {
    const reader = new FileReader();
    reader.onload = () => resolve(String(reader.result));
    reader.onerror = () => reject(reader.error);
    reader.readAsText(file);
  });
}
