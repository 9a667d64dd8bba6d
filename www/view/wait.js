// A long wait in a lesson: a timer that runs out, while the messages fade.

import { byId } from '../dom.js';
import { LONG_WAIT_NS } from '../engine/pacing.js';
import { span } from '../format.js';
import { stretchOf } from '../model/lesson.js';
import { html, nothing, render } from '../vendor/lit-html.js';

/** @import { State } from '../types.d.ts' */

export class Wait {
  /** @param {State} state */
  update(state) {
    const stretch = state.playing && state.chosenSpeed === 0 ? stretchOf(state) : null;
    const { fromNs = 0, toNs = 0, isWait = false } = stretch ?? {};
    const waits = isWait && state.speed > 0;
    byId('scene').classList.toggle('waiting', waits);
    const left = (toNs - state.drawnNs) / (toNs - fromNs);
    render(
      waits && toNs - fromNs >= LONG_WAIT_NS
        ? html`<span><i .style=${`--left: ${left}turn`}></i>${span(toNs - fromNs)} pass</span>`
        : nothing,
      byId('wait'),
    );
  }
}
