// Shows whether the run plays, its speed and time, and its seed and digest.

import { buttonById, byId, setAttribute, setReason, setText } from '../dom.js';
import { clock, count, describeSpeed } from '../format.js';

/** @import { State } from '../types.d.ts' */

export class Transport {
  /** @param {{ canUndo: boolean }} history */
  constructor(history) {
    this.history = history;
    this.play = buttonById('play');
    this.playLabel = /** @type {HTMLElement} */ (this.play.querySelector('span'));
    this.reset = buttonById('reset');
    this.back = buttonById('step-back');
    this.forward = buttonById('step-forward');
    this.undo = buttonById('undo');
    this.share = buttonById('share');
    this.speed = byId('playback');
    this.time = byId('time');
    this.steps = byId('steps');
    this.digest = /** @type {HTMLElement} */ (byId('digest').querySelector('code'));
    this.seed = byId('seed');
  }

  /** @param {State} state */
  update({ view, playing: isPlaying, isServing, isLagging, speed, seekingNs, loadedPercent }) {
    const playing = isPlaying || isServing;
    const label = playing ? 'Pause' : 'Play';
    this.play.classList.toggle('is-playing', playing);
    setText(this.playLabel, label);
    setReason(this.play, view ? '' : 'The engine is loading', `${label} (Space)`);
    if (!view) return;
    setReason(this.back, view.steps > 0 ? '' : 'The run starts here', 'Step back (←)');
    setReason(this.forward, '', 'Step forward (→)');
    setReason(this.reset, '', 'Start again with the same seed');
    const reason = this.history.canUndo ? '' : 'There is nothing to undo';
    setReason(this.undo, reason, 'Undo your last change (Ctrl+Z)');
    setReason(this.share, '', 'Copy a link to this run, at this moment');
    const atRest = seekingNs > 0 ? 'seeking from' : 'paused at';
    const motion = isServing ? 'slow motion' : playing ? describeSpeed(speed) : atRest;
    setText(this.speed, loadedPercent === null ? motion : `loading ${loadedPercent} %`);
    this.speed.classList.toggle('bad', isLagging);
    setAttribute(this.speed, 'title', isLagging ? 'This machine cannot run it faster' : null);
    setText(this.time, clock(view.timeNs));
    setAttribute(this.time, 'data-ns', view.timeNs);
    setText(this.steps, `step ${count(view.steps)}`);
    setText(this.digest, view.digest);
    setText(this.seed, view.seed);
  }
}
