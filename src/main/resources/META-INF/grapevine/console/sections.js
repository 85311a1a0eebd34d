// Turns a status into the content of each section.

import {THRESHOLDS, actionButton, age, buttons, count, doubtOf, duration, html, list, number, secondsSince, size, viewButton, when} from './dom.js';
import {edge, node, pairs, place} from './mesh.js';
import {linkBetween, tasksOf} from './problems.js';

export const JOBS_PER_PAGE = 20;
const MAX_ROWS = 500;
const MAX_DRAWN = 16;
const STATES = ['waiting', 'running', 'delayed', 'retrying', 'dead'];

const capitalize = text => text[0].toUpperCase() + text.slice(1).toLowerCase();
const name = text => html('span', {class: 'name'}, text);
const note = (...content) => html('small', {}, content);
const badge = (level, text) => html('span', {class: `badge ${level}`}, text);
const unknown = doubt => html('p', {class: 'summary'}, badge('warning', 'Unknown'), ` because ${doubt}.`);

/** A heading that starts with "#" marks a numeric column. On a phone, each cell shows its heading. */
function table(headings, items, cells, empty, key = item => item.id ?? item.name) {
  if (items.length === 0) return html('p', {class: 'empty'}, empty);
  const column = index => ({class: headings[index].startsWith('#') && 'numeric', 'data-label': headings[index].replace('#', '')});
  return html('table', {},
    html('thead', {}, html('tr', {}, headings.map((_, index) => html('th', {scope: 'col', ...column(index)}, column(index)['data-label'])))),
    html('tbody', {}, items.map(item => html('tr', {'data-key': key(item)}, cells(item).map((cell, index) => html('td', column(index), cell))))));
}

function more({total, items}, view, order) {
  return total > items.length && html('p', {class: 'summary'}, `${order} ${items.length} of ${number(total)}.`,
    view.limit < MAX_ROWS ? viewButton('Show more', {limit: Math.min(MAX_ROWS, view.limit * 5)}) : ' Find the others by name.');
}

export function attention(status, problems, isStale) {
  if (problems.length > 0) {
    return problems.map(problem => html('li', {'data-key': problem.key, class: problem.level},
      html('p', {}, html('strong', {}, problem.level === 'critical' && badge('critical', 'Critical'), problem.text), note(problem.remedy)), buttons(problem.buttons)));
  }
  const reports = status.members.filter(member => member.report).length;
  return html('li', {class: isStale ? 'warning' : 'good'}, html('p', {}, html('strong', {}, isStale ? 'Unknown, because the data is stale' : 'All is well'),
    reports < status.memberCount && note(`Only ${reports} of the ${status.memberCount} members report their own health. The others have no console, or no link to this instance.`)));
}

/** Returns the level, the text and the class in the drawing. */
function stateOf({status, silent, report}) {
  if (status === 'DEAD') return ['critical', 'dead', 'gone'];
  if (status === 'SUSPECT' || silent) return ['warning', 'silent', 'suspect'];
  if (!report) return ['plain', 'present', ''];
  if (report.health.state === 'LEFT') return ['plain', 'leaving', 'suspect'];
  if (report.health.storage?.failure) return ['critical', 'no disk', 'suspect'];
  return report.ready ? ['good', 'ready', ''] : ['warning', 'syncing', 'suspect'];
}

export function drawing({members, self}) {
  const rank = member => member.id === self ? 0 : stateOf(member)[2] ? 1 : 2;
  const chosen = new Set([...members].sort((a, b) => rank(a) - rank(b)).slice(0, MAX_DRAWN));
  const drawn = members.filter(member => chosen.has(member));
  const places = place(drawn.map(member => member.id));
  const linked = pairs(drawn).filter(pair => linkBetween(...pair) && pair.every(member => member.status !== 'DEAD'));
  return [
    linked.map(([a, b]) => edge(places.get(a.id), places.get(b.id), linkBetween(a, b) !== 'HEALTHY' ? 'unhealthy' : [a.id, b.id].includes(self) ? 'mine' : '')),
    drawn.map(member => node(places.get(member.id), `${stateOf(member)[2]} ${member.id === self ? 'self' : ''}`, member.name, stateOf(member)[1]))];
}

export function members(status) {
  const {quorum, memberCount, self} = status;
  const isCut = memberCount > status.members.length;
  return [
    html('p', {class: 'summary'}, quorum && badge(quorum.isMajority ? 'good' : 'critical', quorum.isMajority ? 'Majority' : 'No majority'),
      quorum ? `${quorum.present} answering` : count(memberCount, 'member'),
      quorum?.expected > 1 && `, ${quorum.expected} expected`,
      quorum?.absent.length > 0 && `. Absent voters: ${list(quorum.absent)}`,
      isCut && ` (${status.members.length} of ${memberCount} listed)`),
    table(['Member', 'State', '#Uptime', 'Version', 'Link', '#Round trip'], status.members, member => {
      const {report, link} = member;
      const [level, text] = stateOf(member);
      const started = member.status !== 'DEAD' && (member.started ?? report?.joined);
      return [
        [name(member.name), note(member.address)],
        badge(level, capitalize(text)),
        started ? age(status, started) : '–',
        [report?.version ?? (report?.library ? '' : '–'), report?.library && note(`Grapevine ${report.library}`)],
        member.id === self ? note('this instance') : !link || member.status === 'DEAD' ? '–'
          : [badge(link.state === 'HEALTHY' ? 'good' : 'warning', capitalize(link.state)), link.backlogBytes > 0 && note(`${size(link.backlogBytes)} queued`)],
        link?.roundTripMillis == null ? '–' : `${link.roundTripMillis.toFixed(link.roundTripMillis < 10 ? 1 : 0)} ms`];
    })];
}

function agreement(status, store) {
  const peers = status.members.filter(member => member.id !== status.self && member.status !== 'DEAD')
    .map(member => ({name: member.name, ...store.peers.find(each => each.peer === member.id)}));
  const names = some => list(some.map(peer => peer.name));
  const times = some => some.map(peer => peer.since).sort((a, b) => Date.parse(a) - Date.parse(b));
  const behind = peers.filter(peer => peer.missing > 0 && Date.parse(peer.at) - Date.parse(peer.since) > 5000);
  const busy = peers.filter(peer => peer.missing > 0 && !behind.includes(peer));
  const equal = peers.filter(peer => peer.missing === 0);
  const unchecked = Math.max(...equal.map(peer => secondsSince(status, peer.at)));
  const uncompared = peers.filter(peer => !peer.at);
  const line = (some, level, verdict, detail) => some.length > 0 && html('div', {'data-key': verdict}, badge(level, verdict), ` ${detail()}`);
  return peers.length === 0 ? 'No peers' : [
    line(behind, 'warning', 'Differs', () => `from ${names(behind)} for ${age(status, times(behind)[0])}, by ${count(Math.max(...behind.map(peer => peer.missing)), 'write')}`),
    line(busy, 'plain', 'In flight', () => `with ${names(busy)}`),
    line(equal, 'good', 'Agrees', () => `with ${names(equal)} for ${age(status, times(equal).at(-1))}${unchecked > 30 ? ` (last compared ${duration(unchecked)} ago)` : ''}`),
    line(uncompared, 'plain', 'Not compared', () => `with ${names(uncompared)}`)];
}

export function stores(status, view) {
  const budget = status.members.find(member => member.id === status.self)?.report?.budget;
  return [
    budget && html('label', {class: 'summary'}, 'State budget',
      html('meter', {value: budget.bytes, max: budget.limit, low: budget.limit * THRESHOLDS.STATE_SHARE, high: budget.limit * THRESHOLDS.STATE_CRITICAL_SHARE, optimum: 0}), `${size(budget.bytes)} of ${size(budget.limit)}, with the jobs and a reserve for recent writes`),
    table(['Store', '#Entries', '#Size', 'Replicas', ''], status.stores.items,
      store => [[name(store.name), note(store.type)], number(store.entries), size(store.bytes), agreement(status, store),
        !store.name.startsWith('grapevine.') && buttons(actionButton(status, 'Drop', 'drop-store', store.name))],
      view.filter ? 'No store matches.' : 'No store has entries.'),
    more(status.stores, view, 'The largest')];
}

export function queues(status, view) {
  const jobs = (queue, state) => queue.jobs[state] === 0 ? '0' : viewButton(number(queue.jobs[state]), {queue: queue.name, state, offset: 0},
    {class: `count ${state}`, 'aria-label': `Show ${queue.jobs[state]} ${state} jobs of ${queue.name}`});
  return [
    table(['Queue', ...STATES.map(state => `#${capitalize(state)}`), '#Workers', '#Oldest', '#Size'], status.queues.items,
      queue => [name(queue.name), ...STATES.map(state => jobs(queue, state)), queue.workers || badge('warning', 'None'), queue.waitingSince ? age(status, queue.waitingSince) : '–', size(queue.bytes)],
      view.filter ? 'No queue matches.' : 'No queue holds jobs.'),
    more(status.queues, view, 'The first')];
}

export function jobs(status, {queue, state}, page) {
  const act = (text, action, id) => actionButton(status, text, action, queue, id);
  const {total, offset, items, error} = page ?? {items: []};
  const turn = (text, to) => viewButton(text, {offset: to}, {'data-key': text, 'aria-disabled': (to < 0 || to >= total) && 'true'});
  return [
    html('div', {class: 'summary'}, name(queue),
      STATES.map(each => viewButton(capitalize(each), {state: each, offset: 0}, {'aria-pressed': String(each === state)})),
      buttons(state === 'dead' && total > 0 && [act('Retry all', 'retry-dead-jobs'), act('Drop all', 'drop-dead-jobs')], viewButton('Close', {queue: ''}, {'data-key': 'close'}))),
    table(['Job', '#Attempts', {dead: 'Failed', running: 'Started'}[state] ?? 'Due', 'Last error', ''], items, job => [
      [name(job.id), job.payload == null ? note(size(job.bytes)) : html('pre', {}, job.payload, job.bytes > 2048 && '…')],
      job.attempts, [when(status, job.time), job.worker && note(`on ${job.worker}`)], html('span', {class: 'error'}, job.error || '–'),
      buttons(state === 'dead' ? [act('Retry', 'retry-job', job.id), act('Drop', 'drop-job', job.id)]
        : [['delayed', 'retrying'].includes(state) && act('Run now', 'run-job', job.id), act('Delete', 'cancel-job', job.id)])],
      error ?? (!page ? 'Loading' : `No ${state} jobs.${state === 'running' ? ' For its first second or two, a job is listed as waiting.' : ''}`)),
    total > JOBS_PER_PAGE && html('p', {class: 'summary'}, `${number(offset + 1)} to ${number(offset + items.length)} of ${number(total)}`,
      buttons(turn('Previous', offset - JOBS_PER_PAGE), turn('Next', offset + JOBS_PER_PAGE), turn('Last', Math.floor((total - 1) / JOBS_PER_PAGE) * JOBS_PER_PAGE)))];
}

export function tasks(status, view) {
  if (doubtOf(status)) return unknown(doubtOf(status));
  const level = {SUCCEEDED: 'good', RUNNING: 'plain'};
  return table(['Task', 'Last run', 'Next run', ''], tasksOf(status).filter(task => task.name.toLowerCase().includes(view.filter.trim().toLowerCase())),
    task => [name(task.name),
      task.last ? [badge(level[task.last.status] ?? 'warning', capitalize(task.last.status)), ' ',
        task.last.status === 'RUNNING' ? `for ${age(status, task.last.started)}` : when(status, task.last.started), ` on ${task.last.member}`,
        task.last.failures > 0 && note(`${count(task.last.failures, 'failure')} since the last success`)] : 'Never',
      !task.next ? '–' : secondsSince(status, task.next) > -1 ? 'due' : when(status, task.next), task.isLocal ? buttons(actionButton(status, 'Run now', 'run-task', task.name)) : note('on other instances')],
    view.filter ? 'No task matches.' : 'No task is scheduled.');
}

export function locks(status, view) {
  if (doubtOf(status)) return unknown(doubtOf(status));
  return [
    table(['Name', 'Holder', '#Held for'], status.locks.items,
      lock => [name(lock.name), lock.holder ?? 'A member that is gone, until the lease expires', age(status, lock.since)], view.filter ? 'No lock matches.' : 'No lock is held.'),
    more(status.locks, view, 'The oldest')];
}
