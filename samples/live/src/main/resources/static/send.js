// Sends commands to an instance and shows failures in the notice bar.

import {byId} from './dom.js';

let hide;

export function notice(text, forMillis) {
  clearTimeout(hide);
  byId('notice').textContent = text;
  byId('notice').hidden = text === '';
  if (forMillis) hide = setTimeout(() => notice(''), forMillis);
}

export async function send(method, path, body) {
  try {
    const response = await fetch(path, {
      method,
      headers: body && {'Content-Type': 'application/json'},
      body: body && JSON.stringify(body)
    });
    if (response.ok) return true;
    notice(`The instance rejected the request (HTTP ${response.status}).`, 5000);
  } catch {
    notice('The instance is not responding.', 5000);
  }
  return false;
}
