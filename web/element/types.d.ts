/** The element `<shard-scope>`: a sharded OpenRaft cluster that runs in the page. */
export interface ShardScopeElement extends HTMLElement {
  /** Plays the run. */
  play(): void;
  /** Pauses the run. */
  pause(): void;
  /**
   * Pauses the run at a virtual time, which may be later than its end so far.
   * @param at such as `'2.4s'`, `'850ms'`, or a number of seconds
   */
  seek(at: string | number): void;
  /** Presses the main button: plays the next of the four phases, or a scenario up to its next caption. */
  next(): void;
  addEventListener<K extends keyof ShardScopeEvents>(
    type: K,
    listener: (this: ShardScopeElement, event: ShardScopeEvents[K]) => void,
    options?: boolean | AddEventListenerOptions,
  ): void;
  addEventListener(
    type: string,
    listener: EventListenerOrEventListenerObject,
    options?: boolean | AddEventListenerOptions,
  ): void;
}

/** The class of the element. Importing this package defines `<shard-scope>`. */
export declare const ShardScope: { new (): ShardScopeElement; prototype: ShardScopeElement };

/** The events of the element. Its own do not bubble. */
export interface ShardScopeEvents extends HTMLElementEventMap {
  /** One of the four phases began or ended. */
  phase: CustomEvent<{ phase: number; isRunning: boolean }>;
  /** A property does not hold. */
  violation: CustomEvent<{ id: string; name: string; text: string }>;
  /** The virtual time has changed. */
  time: CustomEvent<{ seconds: number }>;
}

declare global {
  interface HTMLElementTagNameMap {
    'shard-scope': ShardScopeElement;
  }
}
