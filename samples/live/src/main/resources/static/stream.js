// The client from docs/browser-streams.md. It resumes after an HTTP error or a silence.

export function follow(url, handlers, {silence = 40_000, lost = () => {}} = {}) {
  let cursor = '', source, timer;
  const openIn = millis => { clearTimeout(timer); timer = setTimeout(() => { lost(); open(); }, millis); };
  function open() {
    source?.close();
    const target = new URL(url, location.href);
    target.searchParams.set('lastEventId', cursor);
    source = new EventSource(target);
    openIn(silence);
    for (const [name, handle] of Object.entries({heartbeat() {}, ...handlers})) {
      source.addEventListener(name, event => {
        cursor = event.lastEventId || cursor;
        openIn(silence);
        handle(event.data);
      });
    }
    source.onerror = () => {
      lost();
      if (source.readyState === EventSource.CLOSED) openIn(1000 + 2000 * Math.random());
    };
  }
  open();
}
