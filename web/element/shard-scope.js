// The element `<shard-scope>`: ShardScope's embedded page in a frame. Attributes choose what the frame shows. Methods
// post messages to the frame, and its messages become events.

/** @import { ShardScopeElement } from './types.d.ts' */

/** The page in this package. Development servers such as Vite would transform a `.html` file. */
const PAGE = new URL('./shardscope.htm', import.meta.url).href;
/** The attributes that go into the query of the page's address, and those that go into its fragment. */
const [PARAMETERS, FRAGMENT] = [
  ['theme', 'seed', 'speed'],
  ['scenario', 'at'],
];
/** The messages of the page that become events. */
const EVENTS = ['phase', 'violation', 'time'];

/** Server-side renderers import this module too, but have no `HTMLElement`. */
const Element = globalThis.HTMLElement ?? Object;

/** @implements {ShardScopeElement} */
export class ShardScope extends Element {
  static observedAttributes = ['src', 'title', ...PARAMETERS, ...FRAGMENT];

  #frame = document.createElement('iframe');
  /** The address of the page without its fragment, and its origin. */
  #page = '';
  #origin = '';
  /** Messages wait here until the page runs; then this is `null`. */
  /** @type {object[] | null} */
  #waiting = [];

  constructor() {
    super();
    // A strict content policy forbids other ways to add styles.
    const style = new CSSStyleSheet();
    style.replaceSync(`
      :host { display: block; aspect-ratio: 16 / 9; }
      :host([hidden]) { display: none; }
      iframe { display: block; width: 100%; height: 100%; border: 0; }
    `);
    const root = this.attachShadow({ mode: 'open' });
    root.adoptedStyleSheets = [style];
    this.#frame.loading = 'lazy';
    this.#frame.allow = 'fullscreen; clipboard-write';
    root.append(this.#frame);
  }

  connectedCallback() {
    addEventListener('message', this.#receive);
    this.#show();
  }

  disconnectedCallback() {
    removeEventListener('message', this.#receive);
    // The browser unloads the page.
    this.#page = '';
  }

  attributeChangedCallback() {
    if (this.isConnected) this.#show();
  }

  play() {
    this.#send({ shardscope: 'play' });
  }

  pause() {
    this.#send({ shardscope: 'pause' });
  }

  /** @param {string | number} at */
  seek(at) {
    this.#send({ shardscope: 'seek', at: String(at) });
  }

  next() {
    this.#send({ shardscope: 'next' });
  }

  /** Points the frame at the address that the attributes describe. */
  #show() {
    const address = new URL(this.getAttribute('src') || PAGE, document.baseURI);
    // The page exchanges messages only with this origin.
    address.searchParams.set('embed', self.origin);
    for (const name of PARAMETERS) {
      const value = this.getAttribute(name);
      if (value !== null) address.searchParams.set(name, value);
    }
    const fragment = new URLSearchParams(address.hash.slice(1));
    for (const name of FRAGMENT) {
      const value = this.getAttribute(name);
      if (value !== null) fragment.set(name, value);
    }
    if (FRAGMENT.some((name) => this.hasAttribute(name))) address.hash = String(fragment);
    this.#frame.title = this.title || 'ShardScope';
    const [page = ''] = address.href.split('#', 1);
    // Changing only the fragment does not reload the page.
    if (page !== this.#page) this.#waiting ??= [];
    [this.#page, this.#origin] = [page, address.origin];
    if (this.#frame.src !== address.href) this.#frame.src = address.href;
  }

  /** @param {object} message */
  #send(message) {
    if (this.#waiting) this.#waiting.push(message);
    else this.#frame.contentWindow?.postMessage(message, this.#origin);
  }

  #receive = (/** @type {MessageEvent} */ { source, origin, data }) => {
    if (source !== this.#frame.contentWindow || origin !== this.#origin) return;
    const { shardscope: type, detail } = data ?? {};
    if (type === 'ready') {
      const waiting = this.#waiting ?? [];
      this.#waiting = null;
      for (const message of waiting) this.#send(message);
    } else if (EVENTS.includes(type)) this.dispatchEvent(new CustomEvent(type, { detail }));
  };
}

if (globalThis.customElements && !customElements.get('shard-scope'))
  customElements.define('shard-scope', ShardScope);
