// Pictures of the scene and the timeline, as SVG or PNG. They contain their styles, because they have no style sheet.

import { createSvg } from '../dom.js';

/**
 * What SVG draws with, apart from colours: its presentation attributes, without those for interaction and for elements that the page does not
 * use.
 */
const ATTRIBUTES = [
  'clip-path',
  'clip-rule',
  'dominant-baseline',
  'fill-rule',
  'filter',
  'font-family',
  'font-size',
  'font-stretch',
  'font-style',
  'font-variant',
  'font-weight',
  'letter-spacing',
  'mask',
  'opacity',
  'paint-order',
  'stroke-dasharray',
  'stroke-dashoffset',
  'stroke-linecap',
  'stroke-linejoin',
  'stroke-miterlimit',
  'stroke-width',
  'text-anchor',
  'text-decoration',
  'text-rendering',
  'transform',
  'visibility',
  'word-spacing',
];
/** The colours that SVG draws with, each with the attribute of its opacity. */
const COLOURS = { fill: 'fill-opacity', stroke: 'stroke-opacity', 'stop-color': 'stop-opacity' };
/** Attributes that mean something only on the page. */
const ONLY_ON_PAGE = /^(aria-.*|data-.*|class|role|style|tabindex)$/;
/** Free space around a picture, in pixels of the page. */
const MARGIN = 16;
/** Pixels of a PNG for each pixel of the page: sharp on paper and on a projector. */
const SCALE = 2;

/**
 * The scene or the timeline as it looks now.
 * @param {string} what `scene` or `history`
 * @param {string} format `svg` or `png`
 * @returns {Promise<Blob | null>}
 */
export async function pictureOf(what, format) {
  const drawing = document.querySelector(what === 'scene' ? '#scene svg' : '#timeline');
  if (!(drawing instanceof SVGSVGElement)) return null;
  const picture = standalone(drawing);
  return format === 'png' ? png(picture) : new Blob([picture.text]);
}

/**
 * The visible part of a drawing as text, with its styles.
 * @param {SVGSVGElement} drawing
 */
function standalone(drawing) {
  const frame = /** @type {HTMLElement} */ (drawing.parentElement);
  const { clientWidth, clientHeight, scrollLeft, scrollTop } = frame;
  const copy = /** @type {SVGSVGElement} */ (drawing.cloneNode(true));
  copyLook(drawing, copy, attributesOf(drawing), {});
  const place = { x: MARGIN, y: MARGIN, width: clientWidth, height: clientHeight };
  for (const [name, value] of Object.entries(place)) copy.setAttribute(name, String(value));
  copy.setAttribute('viewBox', [scrollLeft, scrollTop, clientWidth, clientHeight].join(' '));
  copy.setAttribute('overflow', getComputedStyle(drawing).overflow);
  const [width, height] = [clientWidth + 2 * MARGIN, clientHeight + 2 * MARGIN];
  const paper = createSvg('rect', { width, height });
  paper.setAttribute('fill', plain(getComputedStyle(document.body).backgroundColor).colour);
  const picture = createSvg('svg', { width, height, viewBox: `0 0 ${width} ${height}` });
  picture.append(paper, copy);
  const text = new XMLSerializer()
    .serializeToString(picture)
    // lit-html marks its places with comments.
    .replaceAll(/<!--.*?-->/gs, '')
    // Some programs do not read references in quotes.
    .replaceAll(/url\(&quot;(.*?)&quot;\)/g, 'url($1)');
  return { text, width, height };
}

/** @typedef {Record<string, string>} Attributes */

/**
 * Gives the copy of an element, and all copies in it, the look of the originals.
 * @param {Element} original
 * @param {Element} copy
 * @param {Attributes} initial those of the whole drawing
 * @param {Attributes} inherited those of the parent
 */
function copyLook(original, copy, initial, inherited) {
  const attributes = attributesOf(original);
  for (const name of copy.getAttributeNames()) {
    if (ONLY_ON_PAGE.test(name)) copy.removeAttribute(name);
  }
  for (const [name, value] of Object.entries(attributes)) {
    // Some attributes are inherited and others are not: what equals both need not be repeated.
    if (value !== initial[name] || value !== inherited[name]) copy.setAttribute(name, value);
  }
  const copies = [...copy.children];
  [...original.children].forEach((child, i) => {
    const its = copies[i];
    // An invitation to press something is for the page.
    if (getComputedStyle(child).display === 'none' || child.matches('.invitation')) its?.remove();
    else if (its && child.tagName !== 'title') copyLook(child, its, initial, attributes);
  });
}

/**
 * The look of an element as attributes that any program for SVG reads.
 * @param {Element} element
 */
function attributesOf(element) {
  const style = getComputedStyle(element);
  /** @type {Attributes} */
  const attributes = {};
  for (const name of ATTRIBUTES) {
    const value = style.getPropertyValue(name);
    // An attribute `transform` of the original stays, where a browser does not compute it.
    if (value && !(name === 'transform' && value === 'none')) attributes[name] = value;
  }
  // Other programs only know the weights 100, 200 and so on.
  attributes['font-weight'] = String(100 * Math.round(Number(style.fontWeight) / 100));
  if (style.vectorEffect === 'non-scaling-stroke') {
    // Its stroke would not grow with the picture.
    const { a = 1, b = 0 } = /** @type {SVGGraphicsElement} */ (element).getCTM() ?? {};
    for (const name of ['stroke-width', 'stroke-dasharray'])
      attributes[name] = (attributes[name] ?? '').replaceAll(/[\d.]+(px)?/g, (length) =>
        (Number.parseFloat(length) / Math.hypot(a, b)).toFixed(4),
      );
  }
  for (const [name, opacityName] of Object.entries(COLOURS)) {
    const { colour, opacity } = plain(style.getPropertyValue(name));
    attributes[name] = colour;
    attributes[opacityName] = String(opacity * Number(style.getPropertyValue(opacityName)));
  }
  return attributes;
}

/** @type {Map<string, { colour: string, opacity: number }>} */
const plainColours = new Map();

/**
 * A colour as every program for SVG reads it: few know the `oklab()` that browsers compute for mixed colours.
 * @param {string} value a computed colour, `none`, or a reference to a gradient or pattern
 */
function plain(value) {
  const known = plainColours.get(value);
  if (known) return known;
  const found = { colour: value, opacity: 1 };
  const canvas = document.createElement('canvas').getContext('2d');
  if (canvas && CSS.supports('color', value)) {
    canvas.fillStyle = value;
    canvas.fillRect(0, 0, 1, 1);
    const [r, g, b, alpha = 0] = canvas.getImageData(0, 0, 1, 1).data;
    found.colour = alpha === 0 ? 'none' : `rgb(${r}, ${g}, ${b})`;
    found.opacity = alpha / 255;
  }
  plainColours.set(value, found);
  return found;
}

/**
 * @param {{ text: string, width: number, height: number }} picture
 * @returns {Promise<Blob>}
 */
async function png({ text, width, height }) {
  const image = new Image();
  image.src = `data:image/svg+xml;charset=utf-8,${encodeURIComponent(text)}`;
  await image.decode();
  const canvas = document.createElement('canvas');
  canvas.width = Math.ceil(width * SCALE);
  canvas.height = Math.ceil(height * SCALE);
  canvas.getContext('2d')?.drawImage(image, 0, 0, canvas.width, canvas.height);
  const blob = await new Promise((resolve) => canvas.toBlob(resolve, 'image/png'));
  return /** @type {Blob} */ (blob);
}
