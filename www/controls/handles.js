// The handles on the stage: one in each gap between two nodes, which builds or removes a wall, and with the classroom's
// tools one on each election timer. A drag along a gap builds a wall too.

import { renderSvg } from '../dom.js';
import { nodeName } from '../format.js';
import { shardName } from '../model/selection.js';
import { buildWall, removeWall, sidesOf } from '../model/sides.js';
import { nothing, svg } from '../vendor/lit-html.js';

/** @import { Session } from '../session.js' */
/** @import { Store } from '../state.js' */
/** @import { State, View } from '../types.d.ts' */
/** @import { Geometry } from '../view/geometry.js' */
/** @import { Scene } from '../view/scene.js' */

/** A pointer that moves this far along a gap, in pixels, cuts it. */
const CUT_MIN = 24;
/** Half the size of a target for a finger. */
const REACH = 12;

export class Handles {
  /**
   * @param {Store} store
   * @param {Session} session
   * @param {Scene} scene
   */
  constructor(store, session, scene) {
    this.store = store;
    this.session = session;
    this.scene = scene;
    /** The press in the gap after a node, until it ends. */
    /** @type {{ node: number, y: number } | null} */
    this.press = null;
    /** @type {unknown[]} */
    this.seen = [];
    addEventListener('pointerup', ({ clientY }) => {
      const { press } = this;
      this.press = null;
      if (press && Math.abs(clientY - press.y) >= CUT_MIN) this.#setWall(press.node, true);
    });
    addEventListener('pointercancel', () => {
      this.press = null;
    });
  }

  /** @param {State} state */
  update(state) {
    const [{ view, sceneDetails }, { geometry, handles }] = [state, this.scene];
    const isOpen = state.activity.tools(state).byHand;
    const seen = [
      isOpen ? view : JSON.stringify(sceneDetails?.sides),
      geometry,
      isOpen,
      state.commands,
    ];
    if (!view || !geometry || !sceneDetails || seen.every((it, i) => it === this.seen[i])) return;
    this.seen = seen;
    const sides = sidesOf(view, sceneDetails);
    const { order } = geometry.size;
    const [hasWalls, hasTimers] = ['separate', 'elect'].map((it) => state.commands.includes(it));
    const gaps = order.slice(1, hasWalls ? undefined : 0).map((right, i) => {
      const left = order[i] ?? 0;
      const hasWall = !sides.some((side) => side.includes(left) && side.includes(right));
      return this.#drawGap(left, right, hasWall, isOpen, geometry);
    });
    renderSvg([gaps, isOpen && hasTimers ? this.#drawTimers(view, geometry) : nothing], handles);
  }

  /**
   * Without the classroom's tools, only a mouse finds an empty gap. The toolbar of a node has the same command.
   * @param {number} left
   * @param {number} right
   * @param {boolean} hasWall
   * @param {boolean} isOpen
   * @param {Geometry} geometry
   */
  #drawGap(left, right, hasWall, isOpen, geometry) {
    const { gap, top, nodesBottom } = geometry;
    const x = geometry.gapBefore([right]);
    const isOffered = hasWall || isOpen;
    const label = `${hasWall ? 'Remove the' : 'Build a'} wall between ${nodeName(left)} and ${nodeName(right)}`;
    const toggle = (/** @type {MouseEvent} */ event) => {
      event.stopPropagation();
      // The second click of a double click is ignored.
      if (event.detail !== 2) this.#setWall(left, !hasWall);
    };
    const press = (/** @type {PointerEvent} */ { clientY, button }) => {
      this.press = button === 0 && !hasWall ? { node: left, y: clientY } : null;
    };
    return svg`<g class="gap-handle ${hasWall ? 'walled' : ''} ${isOffered ? 'offered' : ''}" transform="translate(${x} ${nodesBottom})" @pointerdown=${press}>
      <path class="gap-line" d="M0 0V${top - nodesBottom}" stroke-width=${Math.max(gap, 6)} @click=${hasWall ? toggle : nothing}></path>
      <path class="preview" d="M0 0V${top - nodesBottom}"></path>
      <g role=${isOffered ? 'button' : nothing} tabindex=${isOffered ? -1 : nothing} aria-label=${isOffered ? label : nothing} @click=${toggle}>
        <circle class="tap" r=${REACH}></circle><circle class="knob" r="8"></circle>
        <path class="sign" d=${hasWall ? 'M-3-3l6 6m0-6l-6 6' : 'M0-5v3m0 1v2m0 1v3'}></path>
      </g>
    </g>`;
  }

  /**
   * @param {View} view
   * @param {Geometry} geometry
   */
  #drawTimers(view, geometry) {
    return view.replicas.map(({ shard, node, role }) => {
      const row = geometry.rowOf(shard);
      const hasTimer = role === 'follower' || role === 'candidate';
      if (!hasTimer || row < 0 || view.nodes[node - 1]?.status !== 'up') return nothing;
      const [box, disc] = [geometry.chip(node - 1, row), geometry.disc(row)];
      const label = `Time out ${nodeName(node)}${view.shards.length > 1 ? ` in ${shardName(view, shard)}` : ''}`;
      const timeOut = (/** @type {MouseEvent} */ event) => {
        event.stopPropagation();
        if (event.detail !== 2)
          this.session.commands.submit({ type: 'elect', shard, node }, 'answer');
      };
      return svg`<g class="timer-handle" role="button" tabindex="-1" aria-label=${label} transform="translate(${box.x + disc.x} ${box.y + disc.y})" @click=${timeOut}>
        <circle r=${Math.max(REACH, disc.r + 2)}></circle>
      </g>`;
    });
  }

  /**
   * @param {number} node the one to the left of the gap
   * @param {boolean} isWanted
   */
  #setWall(node, isWanted) {
    const order = this.scene.geometry?.size.order ?? [];
    this.session.commands.submitTogether(({ view, sceneDetails }) => {
      if (!view) return [];
      const sides = sidesOf(view, sceneDetails);
      const index = sides.slice(0, -1).findIndex((side) => side.at(-1) === node);
      if (isWanted === index >= 0) return [];
      return isWanted ? [buildWall(order, node)] : removeWall(sides, index, view);
    }, 'show');
  }
}
