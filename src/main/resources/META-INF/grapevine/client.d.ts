/** Receives the data of an event: a string value as it is, and any other value as JSON. */
export type Handler = (data: string) => void;

/** Handlers by event name, such as `message`, `reset`, `chat` or `chat-reset`. Other events are ignored. */
export type Handlers = Record<string, Handler>;

/** A connection is `open` from its first event. `closed` is final. */
export type State = 'connecting' | 'open' | 'reconnecting' | 'closed';

/** Status 401, status 403, any redirect, status 204, or a success with another content type. */
export type StopReason = 'unauthorized' | 'forbidden' | 'redirect' | 'no-content' | 'not-a-stream';

export interface Options {
  /** Where the stream starts: the cursor of a server-rendered page, or that of an earlier connection. */
  cursor?: string | null | undefined;
  /** Request headers. A function is called before each attempt; if it fails, the attempt is retried. */
  headers?: HeadersInit | (() => HeadersInit | Promise<HeadersInit>) | undefined;
  /** As for `fetch`: `include` sends cookies to another origin. */
  credentials?: RequestCredentials | undefined;
  /** The milliseconds without data after which an attempt is abandoned. Defaults to 40,000. */
  silence?: number | undefined;
  /** The milliseconds to which the delay between failed attempts grows. Defaults to 30,000. */
  maxBackoff?: number | undefined;
  /** Called on each change of state, and with `reconnecting` and the cause after each failed attempt. */
  onState?: ((state: State, cause?: unknown) => void) | undefined;
  /** Called when a response has closed the connection for good. By default, the reason is logged. */
  onStop?: ((reason: StopReason) => void) | undefined;
}

export interface Connection {
  readonly state: State;
  /** The opaque position after the last complete event; empty if there is none. */
  readonly cursor: string;
  /** Ends the request and stops reconnecting. No handler is called afterwards. */
  close(): void;
}

/** A change of a map. A removal has no value. */
export interface MapChange<K, V> {
  key: K;
  value: V | undefined;
}

/**
 * Opens a stream, and resumes it after every disconnect until it is closed. The client follows no redirect, so pass the
 * final URL. It sends its cursor as `Last-Event-ID`, and an event that a disconnect cut off arrives again.
 *
 * After a connection that was open for at least 5 s, the client waits for the server's `retry`. After any other
 * attempt, it waits 1 to 2 s. This delay doubles with each failure up to `maxBackoff`, and is never below `retry`.
 * The client reconnects immediately when the browser comes back online or the page leaves the back/forward cache.
 *
 * A deploy makes a healthy page reconnect for a few seconds, so delay a warning by about five. If a handler throws, the
 * error is reported as uncaught, and the stream continues. The client needs ES2022 and `fetch`, and is tested in Chromium.
 */
export function connect(url: string | URL, handlers: Handlers, options?: Options): Connection;

/** Returns a handler that parses the data as JSON. */
export function json<T = unknown>(handler: (value: T) => void): Handler;

/**
 * Returns the handlers that keep a copy of a replicated map.
 * Changes update the map in place, so copy it for a framework that compares by identity.
 *
 * @param onChange called with each complete snapshot, and after each change. A key that is an object appears as its JSON text
 * @param name the name of the stream, if the server gave it one
 */
export function mapHandlers<K = string, V = unknown>(
  onChange: (entries: ReadonlyMap<K, V>, change?: MapChange<K, V>) => void,
  name?: string
): Handlers;
