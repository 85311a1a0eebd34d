// Builds and updates the page. Strings always become text nodes, never markup.

const flatten = children => children.flat(Infinity).filter(child => child || child === 0);

function build(node, attributes, children) {
  for (const [name, value] of Object.entries(attributes ?? {})) if (value || value === 0) node.setAttribute(name, value);
  node.append(...flatten(children));
  return node;
}

export const html = (tag, attributes, ...children) => build(document.createElement(tag), attributes, children);
export const svg = (tag, attributes, ...children) => build(document.createElementNS('http://www.w3.org/2000/svg', tag), attributes, children);
export const byId = id => document.getElementById(id);

/** The constants of Threshold.java. */
export const THRESHOLDS = JSON.parse(document.body.dataset.thresholds ?? '{}');

/** Changes only what differs, which keeps the focus, the selection and the scroll position. */
export function render(parent, ...children) {
  const wanted = keyed(html('div', {}, children).childNodes);
  const present = keyed(parent.childNodes);
  for (const [key, node] of present) if (!wanted.has(key)) node.remove();
  [...wanted].forEach(([key, next], index) => {
    const node = present.get(key) ?? next;
    if (parent.childNodes[index] !== node) parent.insertBefore(node, parent.childNodes[index] ?? null);
    if (node.isEqualNode(next)) return;
    if (node instanceof Text) {
      node.data = next.data;
    } else {
      for (const {name} of [...node.attributes]) if (!next.hasAttribute(name)) node.removeAttribute(name);
      for (const {name, value} of next.attributes) node.setAttribute(name, value);
      render(node, [...next.childNodes]);
    }
  });
}

function keyed(nodes) {
  const seen = new Map();
  return new Map([...nodes].map(node => {
    const key = `${node.nodeName} ${node.dataset?.key ?? ''}`;
    seen.set(key, (seen.get(key) ?? 0) + 1);
    return [`${seen.get(key)} ${key}`, node];
  }));
}

export const number = value => value.toLocaleString('en');
export const count = (value, noun) => `${number(value)} ${noun}${value === 1 ? '' : 's'}`;
export const list = names => new Intl.ListFormat('en').format(names.length > 5 ? [...names.slice(0, 4), `${names.length - 4} more`] : names);

export function size(bytes) {
  const power = Math.min(3, Math.floor(Math.log2(Math.max(1, bytes)) / 10));
  return `${Number((bytes / 1024 ** power).toFixed(power && bytes / 1024 ** power < 10 ? 1 : 0))} ${['B', 'KiB', 'MiB', 'GiB'][power]}`;
}

export function duration(seconds) {
  const [minutes, hours] = [Math.floor(seconds / 60), Math.floor(seconds / 3600)];
  if (hours >= 48) return `${Math.floor(hours / 24)} d ${hours % 24} h`;
  if (hours >= 1) return `${hours} h ${minutes % 60} min`;
  return minutes >= 2 ? `${minutes} min` : `${Math.max(0, Math.floor(seconds))} s`;
}

/** Uses the server's clock, since the browser's may differ. */
export const secondsSince = (status, time) => (Date.parse(status.now) - Date.parse(time)) / 1000;
export const age = (status, time) => duration(secondsSince(status, time));

export function when(status, time) {
  const seconds = secondsSince(status, time);
  const title = new Date(time).toLocaleString([], {timeZoneName: 'short'});
  return html('time', {datetime: time, title}, seconds > -1 ? `${duration(seconds)} ago` : `in ${duration(-seconds)}`);
}

/** The buttons carry their request as data, so that a refresh need not rebind listeners. */
export const viewButton = (text, view, attributes) => html('button', {'data-view': JSON.stringify(view), ...attributes}, text);

/** Returns why the answering instance cannot speak for the cluster, if it cannot. */
export function doubtOf({quorum, members, self}) {
  if (quorum && !quorum.isMajority) return 'this instance has no majority';
  return members.find(member => member.id === self).report?.ready === false && 'this instance is not ready';
}

export function actionButton(status, text, action, name, id) {
  const label = name && `${text}: ${id ?? name}`;
  const doubt = action !== 'retire-members' && doubtOf(status);
  return status.canAct && html('button', {
    'data-key': action, 'data-action': JSON.stringify({action, name, id}), 'aria-label': label,
    'aria-disabled': doubt && 'true', title: doubt && `Unavailable: ${doubt}`}, text);
}

/** Groups buttons, with the reason why some of them are disabled. */
export function buttons(...all) {
  const present = flatten(all);
  const reason = present.find(button => button.title)?.title;
  return present.length > 0 && html('div', {class: 'buttons'}, reason && html('small', {}, reason), present);
}
