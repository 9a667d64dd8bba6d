// Finds out whether the reader can see this page, if it is in a frame. Used by main.js and loop.js.

/** A frame loads when it is this close to the window. Browsers apply the margin only if the parent has the same origin. */
const NEAR = '300px';

/**
 * Reports whether the frame is in the window, now and after each change. A page outside of a frame reports nothing.
 * @param {(isInView: boolean) => void} report
 * @param {string} [rootMargin]
 */
export function watchFrame(report, rootMargin = '0px') {
  if (parent === window) return;
  const onChange = (/** @type {IntersectionObserverEntry[]} */ entries) =>
    report(entries.at(-1)?.isIntersecting ?? false);
  new IntersectionObserver(onChange, { rootMargin }).observe(document.documentElement);
}

/** @returns {Promise<void>} */
export function whenNearWindow() {
  return new Promise((resolve) => {
    if (parent === window) resolve();
    watchFrame((isNear) => isNear && resolve(), NEAR);
  });
}
