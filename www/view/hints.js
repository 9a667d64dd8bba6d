// Shows a tooltip for the symbol that the user hovers over, taps, or focuses with the keyboard.

import { byId, setText } from '../dom.js';

/** The hover delay, so that tooltips do not flicker while the pointer moves. */
const REST_MS = 350;
/** The distance between a symbol and its tooltip, and between the tooltip and the window's edges. */
const [GAP, EDGE] = [8, 8];

/** What each symbol means. The first matching selector wins. */
/** @type {[selector: string, sentence: string][]} */
const MEANINGS = [
  ['.site.down .power', 'This site is off. Click to restart all of its nodes.'],
  ['.site .power', 'Click to crash all nodes of this site. The clients near it keep running.'],
  ['.placement.down .power', 'Placement is down. Click to restart it from its disk.'],
  ['.placement .power', 'Placement is up. Click to crash it.'],
  ['.down .power', 'This node is down. Click to restart it from its disk.'],
  ['.power', 'This node is up. Click to crash it.'],
  ['.link', 'The link in this direction has a fault. Select it for details.'],
  [
    '.wall, .walled',
    'A network partition. No message between nodes crosses this wall. Click to remove it.',
  ],
  ['.gap-handle', 'Click the handle, or drag along this gap, to split the network here.'],
  ['.timer-handle', 'The election timer. Click to make this node time out, and start an election.'],
  [
    '.chip.timing-out',
    'No heartbeat arrives. Soon after the ring is empty, this follower asks for votes.',
  ],
  [
    '.placement',
    'Placement is the scheduler. It orders splits and moves, and tells clients where a key is.',
  ],
  [
    '.client-box .map',
    'What this client believes about a shard. Hatched keys are somewhere else by now.',
  ],
  [
    '.chip.outdated',
    'This replica has missed a change of its shard. Hatched keys are no longer its own.',
  ],
  ['.head', 'A node. Select it to inject a fault.'],
  [
    '.chip.leader',
    'The crown marks the leader. It serves requests and replicates each write to the followers.',
  ],
  [
    '.chip.follower',
    'A follower stores the log and has a vote. Heartbeats refill its ring; if that runs out, it starts an election.',
  ],
  ['.chip.learner', 'A learner has no vote. Its circle fills as it catches up.'],
  ['.chip.candidate', 'A candidate asks the other replicas to elect it.'],
  ['.chip.uninitialized', 'A new replica that has no data yet.'],
  ['.chip.asleep', 'This replica is on the disk of a node that is down.'],
  [
    '.tombstone',
    'This replica was deleted. Its tombstone refuses late messages, which would create it again.',
  ],
  ['.load', 'How much of the last second this node has worked. At 100%, clients have to queue.'],
  ['.client.coming', 'Dashed: this client’s request has not reached the node yet.'],
  ['.client.served', 'Filled: the node is serving this client’s request.'],
  [
    '.client',
    'This request waits in the node’s queue. “Try 2” means that its first attempt failed.',
  ],
  ['.heat', 'Requests for each key in the last second.'],
  [
    '.range',
    'A shard, as placement knows it. Hatched keys are somewhere else by now. The number is the throughput in the last second.',
  ],
  ['.dot.reply', 'A reply.'],
  ['.dot, .arc', 'A message.'],
  [
    '.leaderless',
    'Grey: these keys were frozen or had no working leader, but no write outage was measured then.',
  ],
  ['.lengths', 'How long these keys were unavailable for writes.'],
  ['.readable', 'A gap: a split, a merge or a change of the leader paused writes.'],
  ['.shut', 'Red: a write outage. No write to these keys was acknowledged.'],
  ['.ticks', 'Time in the cluster. Phases 2 to 4 are so short that the timeline zooms in on them.'],
  ['.owners', 'Who led these keys from here on.'],
  ['.marks', 'An event. Select its symbol to see what caused it.'],
  ['.bands', 'Time runs to the right, and the colour says which shard had these keys.'],
];

/**
 * The symbol at a point, and its meaning; `undefined` if there is none.
 * @param {number} x
 * @param {number} y
 */
function signAt(x, y) {
  // The timeline's slider covers its symbols.
  for (const element of document.elementsFromPoint(x, y)) {
    const sign = element.closest('.stage svg, #timeline') ? meaningOf(element) : undefined;
    if (sign) return sign;
  }
  return undefined;
}

/** @param {Element} element */
function meaningOf(element) {
  for (const [selector, sentence] of MEANINGS) {
    const found = element.closest(selector);
    if (found) return { sentence, box: found.getBoundingClientRect() };
  }
  return undefined;
}

export function wireHints() {
  const hint = byId('hint');
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  let timer;
  const hide = () => {
    clearTimeout(timer);
    hint.hidden = true;
  };
  const show = (/** @type {ReturnType<typeof meaningOf>} */ sign) => {
    if (!sign) return hide();
    setText(hint, sign.sentence);
    hint.hidden = false;
    const { box } = sign;
    const { offsetWidth: width, offsetHeight: height } = hint;
    const middle = box.left + box.width / 2 - width / 2;
    const left = Math.max(EDGE, Math.min(middle, innerWidth - width - EDGE));
    const below = box.bottom + GAP;
    const top =
      below + height + EDGE < innerHeight ? below : Math.max(EDGE, box.top - GAP - height);
    hint.style.transform = `translate(${Math.round(left)}px, ${Math.round(top)}px)`;
    return undefined;
  };
  for (const root of [byId('scene'), byId('timeline').parentElement ?? byId('timeline')]) {
    root.addEventListener('pointermove', ({ pointerType, clientX: x, clientY: y, buttons }) => {
      if (pointerType === 'touch') return;
      hide();
      if (buttons === 0) timer = setTimeout(() => show(signAt(x, y)), REST_MS);
    });
    root.addEventListener('pointerleave', ({ pointerType }) => {
      if (pointerType !== 'touch') hide();
    });
    // After a tap, the tooltip stays until the next tap.
    root.addEventListener('click', (event) => {
      if (!(event instanceof PointerEvent) || event.pointerType !== 'touch') return hide();
      // A tap toggles a switch, so its tooltip would be out of date.
      const isSwitch = event.target instanceof Element && event.target.closest('.power');
      return isSwitch ? hide() : show(signAt(event.clientX, event.clientY));
    });
    root.addEventListener('focusin', ({ target }) => {
      if (target instanceof SVGElement && target.matches(':focus-visible')) show(meaningOf(target));
    });
    root.addEventListener('focusout', hide);
    root.addEventListener('scroll', hide, { capture: true, passive: true });
  }
  document.addEventListener('keydown', ({ key }) => {
    if (key === 'Escape') hide();
  });
}
