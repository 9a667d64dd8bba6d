// The only inline script of the published page. It follows the style sheet, so it runs while the modules are still loading.

if (self.origin === 'null' && parent !== window) {
  // Without an origin, the browser refuses the modules and the worker, so nothing else can say this.
  addEventListener('DOMContentLoaded', () => {
    const problem = document.getElementById('problem');
    problem?.firstElementChild?.append(
      'ShardScope cannot start in this frame. Add allow-same-origin to its sandbox attribute.',
    );
    problem?.removeAttribute('hidden');
  });
} else if (parent === window) {
  // A frame waits until it comes near the window. `download.js` reads the response.
  const response = fetch('pkg/shardscope_web_bg.wasm', { priority: 'low' });
  response.catch(() => {});
  Reflect.set(globalThis, 'shardscopeModule', response);
}
