// Reads from the endpoint, and sends it actions.

const ENDPOINT = new URL('..', import.meta.url);

/** The header keeps Spring Security from redirecting to its login page, or from returning here after a login. */
const send = (url, options) => fetch(url, {redirect: 'manual', ...options, headers: {Accept: 'application/json', 'X-Requested-With': 'XMLHttpRequest', ...options.headers}});

async function bodyOf(response) {
  const body = await response.json().catch(() => null);
  if (response.ok && body) return body;
  if (response.status === 401 || response.type === 'opaqueredirect') throw new Error('Your login has expired. Reload the page');
  throw new Error(response.status === 403 ? 'Access is denied (HTTP 403)' : `${body?.error ?? 'Unexpected answer'} (HTTP ${response.status})`);
}

export async function read(view, parameters) {
  return bodyOf(await send(`${ENDPOINT}${view}?${new URLSearchParams(parameters)}`, {signal: AbortSignal.timeout(8000)}));
}

export async function act({action, name, id}) {
  const page = await send(`${location.pathname}?csrf`, {headers: {Accept: 'text/html'}});
  const [header, token] = page.headers.get('Grapevine-Csrf')?.split(' ') ?? [];
  document.cookie = `grapevine-origin=${location.origin}; path=/; max-age=10; samesite=strict`; // see ConsoleGuard
  const post = value => send(`${ENDPOINT}${action}`, {
    method: 'POST', body: JSON.stringify({name, id}), headers: {'Content-Type': 'application/json', ...header && {[header]: value}}
  });
  let response = await post(token);
  // Spring Security's configuration for single-page applications accepts only the value of its cookie.
  const cookie = document.cookie.match(/(?:^|; )XSRF-TOKEN=([^;]+)/)?.[1];
  if (response.status === 403 && header && cookie) response = await post(cookie);
  if (header && [401, 403].includes(response.status)) {
    throw new Error('You lack the permission, or the CSRF token was refused. Behind a balancer, it needs shared sessions or sticky routing');
  }
  return bodyOf(response);
}
