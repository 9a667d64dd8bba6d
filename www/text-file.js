// Reads text files in UTF-8 or UTF-16.

/**
 * Reads a text in UTF-8, or in UTF-16 with a byte-order mark, as Notepad and PowerShell save it.
 * @param {Blob} file
 */
export async function readText(file) {
  const bytes = new Uint8Array(await file.arrayBuffer());
  const mark = bytes.slice(0, 2).join();
  const encoding = { '255,254': 'utf-16le', '254,255': 'utf-16be' }[mark] ?? 'utf-8';
  // A program that appends to a UTF-16 file may write an 8-bit line ending.
  return new TextDecoder(encoding).decode(bytes).replace(/[\ufffd\u0a0d\u0d0a]$/, '');
}
