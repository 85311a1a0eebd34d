// Grapevine's client for browser streams. client.d.ts documents the API, and docs/spring/browser-streams.md its use.
// It uses fetch, because an EventSource can neither send headers nor see the status of a response.

const DEFAULT_RETRY = 1000;
const HEALTHY_AFTER = 5000;
const PAGE_EVENTS = ['online', 'pagehide', 'pageshow'];
const MAX_TIMEOUT = 2 ** 31 - 1; // setTimeout fires immediately for a longer delay

export function connect(url, handlers, options = {}) {
  return new Connection(url, handlers, options);
}

export function json(handler) {
  return data => handler(JSON.parse(data));
}

export function mapHandlers(onChange, name) {
  const prefix = name ? `${name}-` : '';
  let entries;
  let isSynced = false;
  return {
    [`${prefix}snapshot`]() {
      entries = new Map(); // the page keeps the previous map until this one is complete
      isSynced = false;
    },
    [name || 'message']: json(({key, value}) => {
      const id = typeof key === 'object' ? JSON.stringify(key) : key; // a Map compares objects by identity
      if (value == null) entries.delete(id);
      else entries.set(id, value);
      if (isSynced) return onChange(entries, {key: id, value: value ?? undefined});
    }),
    [`${prefix}synced`]() {
      isSynced = true;
      return onChange(entries);
    }
  };
}

class Connection {
  #url;
  #handlers;
  #options;
  #cursor;
  #state = 'connecting';
  #retry = DEFAULT_RETRY;
  #failures = 0;
  #attempt; // the AbortController of the latest request
  #openedAt;
  #timer; // the watchdog during an attempt, and the backoff between two

  constructor(url, handlers, options) {
    const {cursor, headers, credentials, silence = 40_000, maxBackoff = 30_000, onState, onStop = logStop} = options;
    for (const [name, value] of Object.entries({silence, maxBackoff})) {
      if (!(value > 0)) throw new RangeError(`${name} must be a positive number of milliseconds, but was ${value}`);
    }
    this.#url = new Request(url, {credentials}).url; // resolved once, since a page can change its location
    this.#handlers = new Map(Object.entries(handlers));
    this.#options = {headers, credentials, silence, maxBackoff, onState, onStop};
    this.#cursor = cursor ?? '';
    for (const name of PAGE_EVENTS) globalThis.addEventListener?.(name, this.#onPageEvent);
    this.#connect();
  }

  get state() {
    return this.#state;
  }

  get cursor() {
    return this.#cursor;
  }

  close() {
    if (this.#state === 'closed') return;
    for (const name of PAGE_EVENTS) globalThis.removeEventListener?.(name, this.#onPageEvent);
    clearTimeout(this.#timer);
    this.#attempt.abort();
    this.#setState('closed');
  }

  async #connect() {
    const {signal} = this.#attempt = new AbortController();
    this.#resetWatchdog();
    try {
      const response = await this.#request(signal);
      signal.throwIfAborted();
      const reason = stopReason(response);
      if (reason) {
        this.close();
        invoke(this.#options.onStop, reason);
        return;
      }
      if (!response.ok) throw new Error(`The server responded with status ${response.status}`);
      await this.#read(response.body.getReader(), signal);
      throw new Error('The server ended the stream');
    } catch (cause) {
      if (!signal.aborted) this.#reconnect(cause);
    }
  }

  async #request(signal) {
    const {headers: supplied, credentials} = this.#options;
    const headers = new Headers(await (typeof supplied === 'function' ? supplied() : supplied));
    headers.set('Accept', 'text/event-stream');
    if (this.#cursor) headers.set('Last-Event-ID', String.fromCharCode(...new TextEncoder().encode(this.#cursor)));
    // Following a redirect to a login page of another origin would look like a network error.
    return fetch(this.#url, {headers, credentials, signal, cache: 'no-store', redirect: 'manual'});
  }

  async #read(reader, signal) {
    const parser = new EventParser();
    for (;;) {
      const {done, value} = await reader.read();
      signal.throwIfAborted();
      if (done) return;
      this.#resetWatchdog();
      for (const event of parser.parse(value)) {
        this.#dispatch(event);
        signal.throwIfAborted(); // a handler may have closed the connection
      }
    }
  }

  #dispatch({name, data, id, retry}) {
    this.#retry = retry ?? this.#retry;
    // A refusal also has status 200, so only an event with data shows that the stream is open.
    if (data !== undefined && this.#state !== 'open') {
      this.#openedAt = performance.now();
      this.#setState('open');
      if (this.#state === 'closed') return;
    }
    this.#cursor = id ?? this.#cursor;
    if (data !== undefined) invoke(this.#handlers.get(name || 'message'), data);
  }

  #reconnect(cause) {
    this.#attempt.abort();
    const wasHealthy = this.#state === 'open' && performance.now() - this.#openedAt >= HEALTHY_AFTER;
    this.#failures = wasHealthy ? 0 : this.#failures + 1;
    this.#schedule(Math.max(this.#retry, backoff(this.#failures, this.#options.maxBackoff)), () => this.#connect());
    this.#setState('reconnecting', cause);
  }

  #onPageEvent = ({type, persisted}) => {
    if (type !== 'online' && !persisted) return;
    if (type === 'pagehide') this.#suspend();
    else if (this.#attempt.signal.aborted) this.#connect();
  };

  /** A page in the back/forward cache would keep its request, and with it one of the host's six connections. */
  #suspend() {
    clearTimeout(this.#timer);
    this.#attempt.abort();
    this.#setState('reconnecting', new Error('The page entered the back/forward cache'));
  }

  #resetWatchdog() {
    const {silence} = this.#options;
    this.#schedule(silence, () => this.#reconnect(new Error(`The server was silent for ${silence} ms`)));
  }

  #schedule(delay, task) {
    clearTimeout(this.#timer);
    this.#timer = setTimeout(task, Math.min(delay, MAX_TIMEOUT));
  }

  #setState(state, cause) {
    this.#state = state;
    invoke(this.#options.onState, state, cause);
  }
}

/** Parses one response in the event stream format of the HTML standard. An incomplete event is never emitted. */
class EventParser {
  #decoder = new TextDecoder();
  #line = '';
  #endedWithCr = false;
  #event = {};

  *parse(bytes) {
    const text = this.#decoder.decode(bytes, {stream: true});
    if (text === '') return;
    const lines = text.slice(this.#endedWithCr && text[0] === '\n' ? 1 : 0).split(/\r\n|\r|\n/);
    this.#endedWithCr = text.endsWith('\r');
    lines[0] = this.#line + lines[0];
    this.#line = lines.pop();
    for (const line of lines) {
      if (line === '') {
        yield this.#event;
        this.#event = {};
      } else {
        this.#addField(line);
      }
    }
  }

  #addField(line) {
    const [, field, value] = /^([^:]*):? ?(.*)$/s.exec(line);
    const event = this.#event;
    if (field === 'data') event.data = event.data === undefined ? value : `${event.data}\n${value}`;
    else if (field === 'event') event.name = value;
    else if (field === 'id' && !value.includes('\0')) event.id = value;
    else if (field === 'retry' && /^\d+$/.test(value)) event.retry = Number(value);
  }
}

/** Returns why another attempt is pointless, if it is. A proxy answers 404 or 5xx during a deployment, so those are retried. */
function stopReason({type, status, ok, headers}) {
  if (type === 'opaqueredirect') return 'redirect';
  if (status === 401) return 'unauthorized';
  if (status === 403) return 'forbidden';
  if (status === 204) return 'no-content';
  const contentType = headers.get('Content-Type'); // an empty stream may have none
  if (ok && contentType && !/^text\/event-stream\s*(;|$)/i.test(contentType)) return 'not-a-stream';
}

/** Zero after a healthy connection, since the server's retry has its own jitter. */
function backoff(failures, max) {
  return failures === 0 ? 0 : Math.min(1000 * 2 ** failures, max) * (1 + Math.random()) / 2;
}

/** An error of the page must not end the stream, or the reconnect could deliver the same event again. */
function invoke(callback, ...args) {
  try {
    callback?.(...args);
  } catch (error) {
    (globalThis.reportError ?? console.error)(error);
  }
}

function logStop(reason) {
  console.error(`A Grapevine stream has stopped and will not reconnect: ${reason}. Pass onStop to handle this.`);
}
