// The fixed text of the help: the pointer, the keyboard and the licences. The first view does not need it.

import { byId } from '../dom.js';
import { html, render } from '../vendor/lit-html.js';

export function fillHelpText() {
  render(
    html`
      <h3>Change the cluster</h3>
      <p>Drag the handle below the keys to choose a cut, a replica to move it, or a crown to change the leader. Or select a replica, and then one of its targets. An empty place offers a new replica. A selected key range offers another load. Drag along the gap between two nodes to build a wall, and click the wall to remove it.</p>
      <h3>Keys</h3>
      <dl class="keymap">
        <dt><kbd>Space</kbd></dt><dd>play or pause</dd>
        <dt><kbd>→</kbd> <kbd>←</kbd></dt><dd>one step forward or back</dd>
        <dt><kbd>1</kbd> to <kbd>4</kbd></dt><dd>run the phases up to that one; in a lesson, choose that answer</dd>
        <dt><kbd>Ctrl</kbd> <kbd>Z</kbd></dt><dd>undo your last change; the run with it stays as a branch</dd>
        <dt><kbd>Page Down</kbd></dt><dd>the main button, which leads through the whole course</dd>
        <dt><kbd>↓</kbd> <kbd>↑</kbd></dt><dd>the next or the previous sentence of the story; also <kbd>N</kbd> and <kbd>P</kbd></dd>
        <dt><kbd>C</kbd></dt><dd>explain the sentence, with the code that ran</dd>
        <dt><kbd>L</kbd></dt><dd>lecture view; there, all arrow keys go from sentence to sentence</dd>
        <dt><kbd>K</kbd></dt><dd>crash the selected node, or restart it</dd>
        <dt><kbd>Shift</kbd></dt><dd>with a button of the toolbar: stay paused, to combine several faults</dd>
        <dt><kbd>G</kbd> <kbd>F</kbd> <kbd>E</kbd></dt><dd>open the scenarios; the script; show or hide everything</dd>
        <dt><kbd>?</kbd></dt><dd>this help; <kbd>Esc</kbd> closes it</dd>
        <dt><kbd>Tab</kbd></dt><dd>into the cluster: arrow keys move between nodes, replicas and, while paused, messages; <kbd>Enter</kbd> selects</dd>
      </dl>
    `,
    byId('help-controls'),
  );
  render(
    html`ShardScope is offered under MIT or Apache-2.0, at your choice. It runs OpenRaft (MIT or Apache-2.0, © the OpenRaft authors, from Databend Labs' <code>databendlabs/openraft</code>), compiled by Rust with crates under MIT, Apache-2.0, BSD, Zlib or Unicode-3.0, and lit-html (BSD-3-Clause, © 2017 Google LLC). It sets no cookies and sends no request to another host, unless you open a link with <code>?script=</code> and an address there. Your settings, scenarios and progress stay in this browser.`,
    byId('help-licence'),
  );
}
