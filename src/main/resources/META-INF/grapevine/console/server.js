// Reads from the endpoint, and sends it actions. Behind a balancer the next request may reach a healthier instance, so
// every failure is repeated, unless the console itself has marked it as final.

const ENDPOINT = location.pathname.replace(/\/?(;[^/]*)?$/, '/');
const READ_ATTEMPTS = 3;
const ACTION_ATTEMPTS = 8;
const RECENT_MILLIS = 30000;

/** The cause and the remedy of a failure without a message from the console, by its status; 0 means no answer. */
const CAUSES = {
  0: ['No answer', 'An instance hangs or is down, or the network to this address fails.'],
  401: ['Your login has expired, or an instance does not know it', 'Reload the page. Behind a balancer, the login needs shared sessions or sticky routing.'],
  403: ['Access is denied', 'Check your permissions on all instances.'],
  404: ['An instance has no console', 'It lacks the console’s settings.'],
  405: ['An instance’s console is read-only', 'Give all instances the same access setting.'],
  502: ['The balancer got no answer from an instance', 'That instance is down or restarting.'],
  503: ['An instance is unavailable', 'It may be starting, stopping or overloaded. One that is cut off from the cluster refuses all requests with a shared session.'],
  504: ['An instance did not answer the balancer in time', 'That instance hangs or is overloaded.']
};

let recentReads = [];

/** Returns the answer with its JSON, or the failure. */
async function exchange(url, options, timeout) {
  // The header keeps Spring Security from redirecting to its login page, or from returning here after a login.
  const headers = {Accept: 'application/json', 'X-Requested-With': 'XMLHttpRequest', ...options.headers};
  const response = await fetch(url, {redirect: 'manual', signal: AbortSignal.timeout(timeout), ...options, headers}).catch(() => null);
  const body = await response?.json().catch(() => null);
  if (response?.ok && (body || headers.Accept === 'text/html')) return {body, headers: response.headers};
  const status = response?.type === 'opaqueredirect' ? 401 : response?.status ?? 0;
  const [cause, remedy] = CAUSES[status] ?? ['Unexpected answer', 'The log of the instance or the balancer has the details.'];
  const message = `${typeof body?.retryable === 'boolean' ? body.error : cause}${status ? ` (HTTP ${status})` : ''}`;
  return {error: Object.assign(new Error(message), {status, remedy, isUnconfirmed: body?.unconfirmed, isFinal: body?.retryable === false, mayHaveRun: !body?.retryable && (status < 400 || status >= 500)})};
}

async function repeat(attempts, request) {
  const errors = [];
  for (let attempt = 1; ; attempt++) {
    const answer = await request(attempt);
    if (!answer.error) return answer;
    if (answer.error.isFinal) throw answer.error;
    errors.push(answer.error);
    // A refusal says more than the failure of another instance.
    if (attempt === attempts) throw Object.assign(errors.findLast(error => error.status >= 400 && error.status < 500) ?? answer.error, {errors});
    await new Promise(resolve => setTimeout(resolve, attempt * 50));
  }
}

export async function read(view, parameters) {
  const {body} = await repeat(READ_ATTEMPTS, async attempt => {
    const answer = await exchange(`${ENDPOINT}${view}?${new URLSearchParams(parameters)}`, {}, attempt * 4000);
    recentReads = [...latestReads(), {at: performance.now(), error: !answer.error?.isFinal && answer.error}];
    return answer;
  });
  return body;
}

/** Returns the recent attempts to read, each with its error if it has failed. */
export const latestReads = () => recentReads.filter(each => performance.now() - each.at < RECENT_MILLIS);

/** @param arbiter the member that lets only one attempt run; see ActionArbiter. Without one, there is a single attempt */
export async function act({action, name, id}, arbiter) {
  const key = arbiter && `${arbiter}/${crypto.getRandomValues(new Uint32Array(4)).join('-')}`;
  const page = await repeat(ACTION_ATTEMPTS, attempt => exchange(`${location.pathname}?csrf`, {headers: {Accept: 'text/html'}}, attempt > 1 ? 8000 : 4000));
  const [header, token] = page.headers.get('Grapevine-Csrf')?.split(' ') ?? [];
  const post = value => {
    document.cookie = `grapevine-origin=${location.origin}; path=/; max-age=10; samesite=strict`; // see ConsoleGuard
    const headers = {'Content-Type': 'application/json', ...header && {[header]: value}};
    return exchange(`${ENDPOINT}${action}`, {method: 'POST', body: JSON.stringify({name, id, key}), headers}, key ? 10000 : 60000);
  };
  try {
    const {body} = await repeat(key ? ACTION_ATTEMPTS : 1, async () => {
      const answer = await post(token);
      // Spring Security's configuration for single-page applications accepts only the value of its cookie.
      const cookie = document.cookie.match(/(?:^|; )XSRF-TOKEN=([^;]+)/)?.[1];
      return answer.error?.status === 403 && header && cookie ? post(cookie) : answer;
    });
    return body;
  } catch (error) {
    if (header && [401, 403].includes(error.status)) {
      error.message = 'You lack the permission, or the CSRF token was refused. Behind a balancer, it needs shared sessions or sticky routing';
    }
    if (error.errors?.some(each => each.mayHaveRun)) error.message += '. An attempt had no clear answer, so it may have taken effect';
    throw error;
  }
}
