// The page side of BrowserClientTest: virtual time, fixed randomness, and a record of what the client tells the page.

window.log = [];
window.errors = [];
window.random = 0;
Math.random = () => random;
addEventListener('error', event => errors.push(event.error.message));
addEventListener('unhandledrejection', event => errors.push(`unhandled: ${event.reason}`));

const timers = new Map();
let now = 0;
window.timersSet = 0;
performance.now = () => now;
window.setTimeout = (task, delay) => {
  timers.set(++timersSet, {task, at: now + delay});
  return timersSet;
};
window.clearTimeout = id => timers.delete(id);

/** Returns the milliseconds until each pending timer. */
window.delays = () => [...timers.values()].map(timer => timer.at - now);

window.advance = millis => {
  now += millis;
  for (const [id, timer] of [...timers]) {
    if (timer.at <= now && timers.delete(id)) timer.task();
  }
};

window.record = name => data => log.push(`${name} ${data}`);
window.fail = message => () => {
  throw new Error(message);
};

Object.assign(window, await import('/grapevine/client.js'));

window.start = (handlers = {}, options = {}) => {
  window.connection = connect(url, {message: record('message'), ...handlers}, {
    onState: (state, cause) => {
      log.push(state);
      window.cause = cause?.message;
    },
    onStop: record('stop'),
    ...options
  });
};
