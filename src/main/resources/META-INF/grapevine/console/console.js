// Refreshes the page, and handles its buttons.

import {byId, count, duration, html, list, render} from './dom.js';
import {problemsOf} from './problems.js';
import {JOBS_PER_PAGE, attention, drawing, jobs, locks, members, queues, stores, tasks} from './sections.js';
import {act, latestReads, read} from './server.js';

const INTERVAL = 2000;

/** For each action: the question to ask first, and the message for the number of changes. */
const ACTIONS = {
  'retry-job': () => [null, n => n ? 'The job is enqueued again.' : 'The job is no longer dead.'],
  'run-job': ({id}) => [`Run the job “${id}” now?`, n => n ? 'The job is due now. It starts when a worker is free, and after the earlier jobs of its key.' : 'The job is already due, or has ended.'],
  'drop-job': ({id}) => [`Delete the dead job “${id}”? This cannot be undone.`, n => n ? 'The job is deleted.' : 'The job is no longer dead.'],
  'cancel-job': ({id}) => [`Delete the job “${id}”? This cannot be undone. An attempt that has started finishes.`, n => n ? 'The job is deleted.' : 'The job has already ended.'],
  'retry-dead-jobs': ({name}) => [`Run all dead jobs of “${name}” again?`, n => `Enqueued ${count(n, 'job')} again.`],
  'drop-dead-jobs': ({name}) => [`Delete all dead jobs of “${name}”? This cannot be undone.`, n => `Deleted ${count(n, 'job')}.`],
  'run-task': ({name}) => [`Run the task “${name}” now?`, () => 'The task has started.'],
  'drop-store': ({name}) => [`Delete all entries of “${name}” on all instances? ${name === 'spring.sessions' ? 'This logs out every user.' : 'This cannot be undone.'}`,
    n => n ? 'The store is dropped.' : 'The store was empty.'],
  'retire-members': () => ['Stop counting the absent members toward a majority? First make sure that they have stopped. If they are only cut off, both sides could hold the same lock. Writes that only they hold will be missing.',
    n => n ? `Retired ${count(n, 'member')}.` : 'No voter was absent. Silent seeds are no longer awaited.']
};

/** The reader's place, which the URL's fragment keeps across a reload. */
const view = {filter: '', limit: 20, queue: '', state: 'dead', offset: 0, ...Object.fromEntries(new URLSearchParams(location.hash.slice(1)))};
const outsiders = new Map();
let shown, latest, jobPage, timer, failure, resultTimer;
let failures = 0;
let round = 0;
let isOutdated = false; // whether the reader has acted or navigated since the shown answer

const millisSince = answer => performance.now() - answer.receivedAt;
const sees = (one, other) => one.members.some(member => member.id === other.self && member.status !== 'DEAD') || one.members.length < one.memberCount;

/** Behind a balancer, stays with one instance while its answers are recent, and prefers the larger side of a partition. */
function accept(answer) {
  answer.receivedAt = performance.now();
  latest = answer;
  const isPeer = !shown || sees(shown, answer) || sees(answer, shown);
  if (!shown || answer.self === shown.self || answer.memberCount > shown.memberCount || millisSince(shown) > 10000 || (isPeer && isOutdated)) shown = answer;
  isOutdated &&= shown !== answer;
  outsiders.delete(answer.self);
  const isLeaving = answer.members.find(member => member.id === answer.self).report?.health.state === 'LEFT';
  if (!isPeer && !isLeaving) outsiders.set(answer.self, answer);
  for (const [id, each] of outsiders) if (millisSince(each) > 30000 || sees(shown, each)) outsiders.delete(id);
}

async function refresh(isUrgent) {
  clearTimeout(timer);
  isOutdated ||= isUrgent;
  const current = ++round;
  const {filter, limit, queue, state, offset} = view;
  const [status, page] = await Promise.allSettled([
    read('status', {filter, limit}), queue && read('jobs', {name: queue, state, offset, limit: JOBS_PER_PAGE})]);
  if (current !== round) return;
  if (!document.hidden) timer = setTimeout(refresh, INTERVAL);
  failure = status.reason;
  failures = failure ? failures + 1 : 0;
  if (!failure) accept(status.value);
  jobPage = page.value || (jobPage?.items.length ? jobPage : {items: [], error: page.reason?.message});
  if (page.value?.offset > 0 && jobPage.items.length === 0) navigate({offset: Math.max(0, jobPage.total - JOBS_PER_PAGE)});
  draw();
}

function draw() {
  const isStale = failures >= (shown ? 3 : 1) || (shown && (millisSince(latest) > 10000 || millisSince(shown) > 18000));
  const reason = failure ? `${failure.message}. ${failure.isFinal ? '' : failure.remedy}` : 'Waiting for an answer.';
  document.body.dataset.state = isStale ? 'stale' : shown ? 'live' : 'connecting';
  byId('stale').hidden = !isStale;
  render(byId('stale'), isStale && `${shown ? 'This data is stale' : 'No data'}. ${reason} Retrying.`);
  if (!shown) return;
  const problems = problemsOf(shown, [...outsiders.values()], latestReads());
  const self = shown.members.find(member => member.id === shown.self);
  document.title = `${isStale ? '(stale) ' : problems.length ? `(${problems.length}) ` : ''}${shown.cluster} · Grapevine console`;
  document.querySelector('main').hidden = false;
  render(byId('cluster'), shown.cluster);
  render(byId('source'), 'Answered by ', html('span', {class: 'name'}, self.name), `, ${duration(millisSince(shown) / 1000)} ago`, !shown.canAct && ' · read-only');
  render(byId('problems'), attention(shown, problems, isStale));
  render(byId('mesh'), drawing(shown));
  for (const [id, section] of Object.entries({members, stores, queues, tasks, locks})) render(byId(id), section(shown, view));
  byId('jobs').hidden = !view.queue;
  render(byId('jobs'), view.queue && jobs(shown, view, jobPage));
}

function navigate(change) {
  Object.assign(view, change);
  history.replaceState(null, '', `#${new URLSearchParams(view)}`);
  if ('state' in change || 'queue' in change) jobPage = undefined;
  if (byId('filter').value !== view.filter) byId('filter').value = view.filter;
  draw();
  refresh(true);
}

function confirmed(question, label) {
  const dialog = byId('confirm');
  render(byId('question'), question);
  render(byId('yes'), label);
  byId('yes').classList.toggle('critical', /^(Drop|Delete|Retire)/.test(label));
  dialog.returnValue = '';
  dialog.showModal();
  return new Promise(resolve => dialog.addEventListener('close', () => resolve(dialog.returnValue === 'yes'), {once: true}));
}

function report(text, level, millis) {
  clearTimeout(resultTimer);
  byId('result').className = level;
  render(byId('result'), text);
  if (millis) resultTimer = setTimeout(() => render(byId('result')), millis);
}

async function perform(request, label) {
  const [question, describe] = ACTIONS[request.action](request);
  if (question && !await confirmed(question, label)) return;
  report('Working…', 'plain');
  const arbiters = shown.members.filter(member => member.report && member.report.health.state !== 'LEFT');
  await act(request, (arbiters.find(member => member.id === latest.self) ?? arbiters[0])?.report.origin).then(
    ({changed, unreached}) => {
      if (changed == null) report('The answer was lost. The action may have run, and was not repeated. Check the result.', 'warning', 20000);
      else if (unreached) report(`The job is gone from a majority, but may still run on ${list(unreached)}, which did not answer.`, 'warning', 20000);
      else report(describe(changed), 'good', 6000);
    },
    error => report(`${label} ${error.isUnconfirmed ? 'is not confirmed' : 'failed'}: ${error.message}.`, error.isUnconfirmed ? 'warning' : 'critical', 20000));
  await refresh(true);
  if (document.activeElement === document.body && request.id) byId('jobs').focus({preventScroll: true}); // its row is gone
}

document.addEventListener('click', ({target, detail}) => {
  const button = target.closest('button:not([aria-disabled])');
  // The second click of a double click could hit the next row.
  if (button?.dataset.action && detail < 2) perform(JSON.parse(button.dataset.action), button.textContent);
  if (!button?.dataset.view) return;
  const change = JSON.parse(button.dataset.view);
  navigate(change);
  if (change.queue) byId('jobs').focus();
  if (change.filter) byId('filter').focus();
});
byId('filter').value = view.filter;
byId('filter').addEventListener('input', ({target}) => {
  clearTimeout(timer);
  round++;
  view.filter = target.value;
  timer = setTimeout(() => navigate({}), 250);
});
document.addEventListener('visibilitychange', () => document.hidden || refresh(true));
setInterval(() => document.hidden || draw(), 1000);
draw();
refresh();
