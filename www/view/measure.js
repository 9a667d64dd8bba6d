// Measures text, so that each part of the scene writes only what fits.

/** Counters change all the time, so the cache is emptied when it has this many texts. */
const CACHED_MAX = 4000;
const SIZE = 100;

/** @type {Map<string, number>} */
const widths = new Map();
/** @type {{ context: CanvasRenderingContext2D | null, family: string } | undefined} */
let canvas;

/**
 * @param {string} text
 * @param {number} size of the font
 */
export function widthOf(text, size, isBold = false) {
  const key = `${+isBold}${text}`;
  let width = widths.get(key);
  if (width === undefined) {
    canvas ??= {
      context: document.createElement('canvas').getContext('2d'),
      family: getComputedStyle(document.body).fontFamily,
    };
    const { context, family } = canvas;
    if (context) context.font = `${isBold ? 650 : 400} ${SIZE}px ${family}`;
    width = context?.measureText(text).width ?? 0;
    if (widths.size === CACHED_MAX) widths.clear();
    widths.set(key, width);
  }
  return (width * size) / SIZE;
}

/**
 * The first wording that fits; '' if none does.
 * @param {readonly string[]} wordings
 * @param {number} room
 * @param {number} size of the font
 */
export function fitting(wordings, room, size, isBold = false) {
  return wordings.find((text) => widthOf(text, size, isBold) <= room) ?? '';
}

/**
 * A text, or as much of its beginning as fits.
 * @param {string} text
 * @param {number} room
 * @param {number} size of the font
 */
export function shortened(text, room, size) {
  const start = [...text.slice(0, 80)];
  const wordings = [0.8, 0.6, 0.45, 0.3, 0.2, 0.1].map(
    (part) => `${start.slice(0, start.length * part).join('')}…`,
  );
  return fitting([start.join(''), ...wordings], room, size);
}

/**
 * The size of the font for a bold text that cannot be left out.
 * @type {(text: string, room: number, size: number) => number}
 */
export const sizeToFit = (text, room, size) => Math.min(size, room / widthOf(text, 1, true));
