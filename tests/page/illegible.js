// Finds texts that are covered or cut. It asks only the browser's layout, and knows nothing of the page's geometry.

/** Runs in the page, and returns a line for each such text. */
export function illegibleTexts() {
  /** Smaller overlaps touch no letter. */
  const SLACK = 1;
  /** The distance between the points at which a text is probed. */
  const STEP = 5;
  const sheet = new CSSStyleSheet();
  sheet.replaceSync('* { pointer-events: auto !important }');
  document.adoptedStyleSheets = [sheet];
  // What lies under a bar that sticks to the window is only scrolled out of sight.
  const bars = [...document.querySelectorAll('body *')].filter(
    (it) => getComputedStyle(it).position === 'sticky',
  );
  const styles = bars.map((it) => /** @type {HTMLElement} */ (it).style);
  for (const style of styles) style.position = 'static';
  const scrolled = scrollY;

  /** The boxes of the letters, without the room above and below them. */
  const texts = [];
  const walker = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
  for (let node = walker.nextNode(); node; node = walker.nextNode()) {
    const [element, words] = [node.parentElement, node.textContent?.trim()];
    const isShown = element?.checkVisibility({ opacityProperty: true, visibilityProperty: true });
    if (!element || !words || !isShown || element.closest('.hidden, [hidden]')) continue;
    const range = document.createRange();
    range.selectNodeContents(node);
    for (const { left, right, top, bottom, width, height } of range.getClientRects()) {
      const box = { left, right, top: top + height * 0.22, bottom: bottom - height * 0.18 };
      if (width > 2) texts.push({ element, words, box });
    }
  }

  /** @typedef {{ left: number, right: number, top: number, bottom: number }} Box */
  /** @type {(a: Box, b: Box) => boolean} */
  const isWithin = (a, b) =>
    Math.min(a.left - b.left, b.right - a.right, a.top - b.top, b.bottom - a.bottom) >= -SLACK;
  /** @type {(a: Box, b: Box) => boolean} */
  const overlap = (a, b) =>
    Math.min(a.right - b.left, b.right - a.left, a.bottom - b.top, b.bottom - a.top) > SLACK;
  /** @type {(colour: string) => boolean} */
  const isOpaque = (colour) => colour !== 'none' && !/^(url|rgba)|\//.test(colour);
  /** @type {(element: Element, x: number, y: number) => boolean} */
  const paints = (element, x, y) => {
    const style = getComputedStyle(element);
    if (!element.checkVisibility({ opacityProperty: true })) return false;
    if (!(element instanceof SVGGeometryElement)) return isOpaque(style.backgroundColor);
    const point = new DOMPoint(x, y).matrixTransform(element.getScreenCTM()?.inverse());
    const hasLine = isOpaque(style.stroke) && Number(style.strokeOpacity) > 0.5;
    return (
      (isOpaque(style.fill) && element.isPointInFill(point)) ||
      (hasLine && element.isPointInStroke(point))
    );
  };
  /** @type {(element: Element) => string} */
  const nameOf = (it) => `${it.parentElement?.classList[0] ?? ''} ${it.localName}.${it.classList}`;

  const faults = new Set();
  const inSight = texts.filter(({ element, words, box }) => {
    for (
      let outer = element;
      outer !== document.body;
      outer = outer.parentElement ?? document.body
    ) {
      const { overflowY } = getComputedStyle(outer);
      const own = outer.querySelector(':scope > rect:is(.back, .wash)');
      const frame = own ?? (overflowY === 'visible' ? null : outer);
      if (!frame || isWithin(box, frame.getBoundingClientRect())) continue;
      // The lists beside the stage may scroll.
      if (overflowY !== 'auto' || outer.matches('.stage'))
        faults.add(`"${words}" is cut by ${nameOf(frame)}`);
      return false;
    }
    if (box.left < 0 || box.right > innerWidth) faults.add(`"${words}" is cut by the window`);
    if (element.closest('.stage') && words.includes('…')) faults.add(`"${words}" is shortened`);
    return true;
  });
  for (const [i, { element, words, box }] of inSight.entries()) {
    for (const other of inSight.slice(i + 1))
      if (overlap(box, other.box)) faults.add(`"${words}" and "${other.words}" overlap`);
    // Only points within the window can be probed.
    const middle = scrolled + (box.top + box.bottom) / 2;
    if (middle < scrollY || middle >= scrollY + innerHeight - 1)
      scrollTo(0, middle - innerHeight / 2);
    const y = middle - scrollY;
    for (let x = box.left + 2; x < box.right - SLACK; x += STEP) {
      const stack = document.elementsFromPoint(x, y);
      const above = stack.slice(0, Math.max(0, stack.indexOf(element)));
      const cover = above.find((it) => paints(it, x, y));
      if (cover) faults.add(`"${words}" is covered by ${nameOf(cover)}`);
    }
  }
  // A text for which the stage finds no room is left out.
  for (const part of document.querySelectorAll(
    '.chip .line-1, .entry .words, .quorum text, .exchange text:first-child',
  ))
    if (!part.textContent)
      faults.add(`${part.parentElement?.ariaLabel ?? nameOf(part)} has no text`);
  document.adoptedStyleSheets = [];
  for (const style of styles) style.position = '';
  scrollTo(0, scrolled);
  return [...faults];
}
