// Derives the problems from a status, each with its remedy. Most mirror an alert rule, without its delay.

import {THRESHOLDS, actionButton, age, count, doubtOf, duration, html, list, number, secondsSince, size, viewButton} from './dom.js';
import {pairs} from './mesh.js';

const critical = (key, text, remedy, ...buttons) => ({level: 'critical', key, text, remedy, buttons});
const warning = (key, text, remedy, ...buttons) => ({level: 'warning', key, text, remedy, buttons});

const SESSIONS = {
  'no-majority': ['too few instances are reachable for a majority', 'Start the missing instances, or restore the network. If they have stopped for good, retire them.'],
  full: ['the sessions have reached their size limit', 'Raise grapevine.sessions.max-size, or shorten the session timeout.'],
  unavailable: ['they could not be read or saved within the last minute', 'The log names the cause, such as a paused instance or a slow link.']
};

/** For each check of a member's health details and seconds since its join: the level, a sentence with "@" for the members, and the remedy. */
const HEALTH = {
  superseded: health => health.joinState === 'SUPERSEDED' && [critical, 'A later process has taken the id or address of @.',
    'Stop one of the two processes, and give each its own id and advertised address.'],
  isolated: health => health.isolated && [critical, 'No other member is visible from @.',
    'If the others are running, check the network and the seeds. It serves stale state meanwhile, and rejoins by itself.'],
  sync: ({filling, silentSeeds, seeds}, seconds) => filling && (seconds > 30 || seeds === 'refused') && [warning,
    `The initial sync ${filling.stage === 'TIMED_OUT' ? 'has timed out' : 'is incomplete'} on @${silentSeeds ? `. No answer from ${list(silentSeeds)}` : filling.missing.length ? `. Missing: ${list(filling.missing)}` : ''}.`,
    seeds === 'refused' ? 'The cluster refuses it. Correct its certificate, version or seeds.' : 'Check DNS, the firewall and the seeds.'],
  sessions: ({sessions}) => SESSIONS[sessions] && [critical, `Requests with a session get 503 on @, because ${SESSIONS[sessions][0]}.`, SESSIONS[sessions][1]],
  storage: ({storage}) => storage?.failure && [critical, `The storage cannot be written on @: ${storage.failure}`,
    'Free or repair the disk or directory. Do not restart the instance, which runs from memory and retries.'],
  damaged: ({storage}) => storage?.damagedFiles.length && [warning, `Files were damaged or missing at the start of @: ${list(storage.damagedFiles)}.`,
    'Check the disk, then delete the .damaged files. The peers supply what could not be loaded.'],
  disk: ({storage}) => storage?.queuedBytes > THRESHOLDS.STORAGE_QUEUED_BYTES && [warning, 'The disk limits the write rate on @.', 'Use a faster disk, or write less.'],
  diverged: ({diverged}) => diverged && [critical, `The content of ${list(diverged)} on @ differs from a peer’s after the same writes.`,
    'Rewrite the key that the log names, or restart the instance.'],
  flapping: ({flapping}) => flapping && [warning, `The connection to ${list(flapping)} is lost repeatedly on @.`, 'Check the load, memory and network at both ends.'],
  probes: ({score, isolated}) => score >= THRESHOLDS.HEALTH_SCORE && !isolated && [warning, 'Probes keep failing on @.', 'Check for CPU throttling, long garbage collections and packet loss.'],
  clocks: ({clocksAhead = [], clocksBehind = []}) => clocksAhead.length + clocksBehind.length > 0 &&
    [warning, `The clock of ${list([...clocksAhead, ...clocksBehind])} is over a minute off, as seen by @.`, 'Synchronize the clocks.'],
  certificate: ({certificateDaysLeft: days}) => days < THRESHOLDS.CERTIFICATE_DAYS && [days < THRESHOLDS.CERTIFICATE_CRITICAL_DAYS ? critical : warning,
    `The certificate of @ ${days < 0 ? 'has expired' : `expires within ${count(days + 1, 'day')}`}.`, 'Renew it. Peers refuse an expired certificate.']
};

const INCIDENTS = {
  lost: (n, topic) => [`never received ${count(n, 'message')} of topic “${topic}”`, 'Look for a partition, pause or crash. Raise retainedBytes to bridge longer ones.'],
  missed: (n, topic) => [`has a subscriber that missed ${count(n, 'message')} of topic “${topic}”`, 'Its log names the cause. Use backpressure for a slow subscriber.'],
  unserved: (n, service) => [`found no responder for ${count(n, 'request')} to “${service}”`, 'Start an instance that serves it, or check the name.'],
  expired: (n, queue) => [`deleted ${count(n, 'expired dead job')} of queue “${queue}”`, 'Its log names them. Retry or drop dead jobs before their retention ends.'],
  rejected: (n, reason) => [`rejected input as ${reason} ${count(n, 'time')}`, 'Its log has the details. Align the certificates, versions, limits or types of the members.']
};

/** Returns the state of the link between two members as the worse end reports it, or nothing if neither does. */
export function linkBetween(one, other) {
  const states = [one.report?.links[other.id], other.report?.links[one.id]];
  return states.find(state => state && state !== 'HEALTHY') ?? states.find(Boolean);
}

/** Returns the tasks of all instances, and whether the answering instance can run each. */
export function tasksOf(status) {
  const tasks = new Map();
  for (const member of status.members) {
    for (const task of member.report?.tasks ?? []) {
      if (member.id === status.self || !tasks.has(task.name)) tasks.set(task.name, {...task, isLocal: member.id === status.self});
    }
  }
  return [...tasks.values()].sort((a, b) => a.name.localeCompare(b.name));
}

/**
 * @param outsiders the answers of instances behind the same address that are not members of this cluster
 * @param reads the page's recent attempts to read
 */
export function problemsOf(status, outsiders, reads) {
  const outside = outsiders.map(other => other.members.find(member => member.id === other.self));
  const reporting = [...status.members, ...outside].filter(member => member.report);
  const all = [
    outside.length > 0 && critical('split', `The instances at this address do not form one cluster. Running, but cut off: ${list(outside.map(member => member.name))}.`,
      'Check that all have the same cluster name and seeds, and can reach each other’s Grapevine port.'),
    ...memberProblems(status, outside), ...crashProblems(status, outside), ...shutdownProblems(status), ...readProblems(reads), ...healthProblems(status, reporting),
    ...linkProblems(status), ...stateProblems(status, reporting), ...queueProblems(status), ...taskProblems(status),
    ...reporting.flatMap(member => member.report.incidents.filter(each => INCIDENTS[each.kind]).map(each => {
      const [text, remedy] = INCIDENTS[each.kind](each.count, each.subject);
      return warning(`${member.id} ${each.kind} ${each.subject}`, `${member.name} ${text}, last ${age(status, each.last)} ago.`, remedy);
    }))].filter(Boolean);
  return all.sort((a, b) => a.level.localeCompare(b.level));
}

function* memberProblems(status, outside) {
  const {quorum, members, memberCount} = status;
  if (quorum && !quorum.isMajority) {
    const canRetire = memberCount > quorum.expected / 2 && quorum.present === memberCount;
    yield critical('majority', `There has been no majority for ${age(status, quorum.since)}, so locks, scheduled tasks and confirmed writes cannot proceed.`,
      `${quorum.advice}.`, canRetire && actionButton(status, 'Retire absent members', 'retire-members'));
  } else if (quorum && memberCount < quorum.expected) {
    yield warning('majority', `Only ${memberCount} of the ${quorum.expected} expected instances are present.`, 'They are still a majority. Unless a deploy is replacing one, start the missing instances or correct grapevine.expected-members.');
  }
  for (const member of members.filter(each => !outside.some(other => other.id === each.id))) {
    if (member.status === 'SUSPECT' || member.silent) {
      yield warning(member.id, `${member.name} does not answer.`, 'It may be paused or overloaded. If it stays silent, the others remove it.');
    }
  }
}

/** Merges the crashes that all instances have seen. Those with one id or address share a sentence. */
function* crashProblems(status, outside) {
  const present = status.members.filter(member => member.status !== 'DEAD');
  const dead = status.members.filter(member => member.status === 'DEAD');
  const reported = present.flatMap(member => member.report?.crashes ?? []);
  const unreported = dead.filter(member => !reported.some(crash => crash.id === member.id)); // died while the reports were collected
  const groups = [];
  for (const crash of [...reported, ...unreported].sort((a, b) => Date.parse(a.since) - Date.parse(b.since))) {
    const isRunning = [...present, ...outside].some(member => member.id === crash.id && member.origin === crash.origin);
    if (isRunning) continue;
    const group = groups.find(runs => [...runs.values()].some(run => run.id === crash.id || run.address === crash.address));
    if (group) group.set(crash.origin, crash);
    else groups.push(new Map([[crash.origin, crash]]));
  }
  for (const runs of groups) {
    const last = [...runs.values()].sort((a, b) => Date.parse(a.since) - Date.parse(b.since)).at(-1);
    const {address} = last;
    const ago = runs.size > 1 ? `${runs.size} times, last ${age(status, last.since)} ago` : `${age(status, last.since)} ago`;
    yield present.some(member => member.address === address || member.id === last.id)
      ? warning(`crash ${address}`, `${last.name} crashed ${ago}, and has restarted.`, 'Its previous log or the platform names the cause, such as the memory limit or a failed liveness probe.')
      : warning(`crash ${address}`, `${last.name} was declared dead ${ago}, without a graceful shutdown.`, `It has crashed, hangs or is cut off. Check the process at ${address}, and then the network.`);
  }
}

/** No member sees a crash of all, but each learns of its own from its storage. */
function* shutdownProblems(status) {
  const seen = status.members.flatMap(member => member.report?.crashes ?? []).map(crash => crash.origin);
  const unseen = status.members.filter(({report}) => report?.uncleanShutdown && !seen.includes(report.uncleanShutdown.origin));
  if (unseen.length === 0) return;
  const last = unseen.map(member => member.report.uncleanShutdown.restarted).sort((a, b) => Date.parse(a) - Date.parse(b)).at(-1);
  yield warning('shutdown', `${list(unseen.map(member => member.name))} restarted ${age(status, last)} ago, after a crash or an unclean shutdown.`,
    'The previous logs or the platform name the cause, such as a kill, a power cut or a failed disk.');
}

function* readProblems(reads) {
  for (const message of new Set(reads.map(each => each.error?.message).filter(Boolean))) {
    const failed = reads.filter(each => each.error?.message === message);
    yield warning(`read ${message}`, `${failed.length} of this page’s last ${count(reads.length, 'request')} failed. ${message}.`, failed[0].error.remedy);
  }
}

/** Members with the same problem share a sentence. */
function* healthProblems(status, members) {
  for (const [key, check] of Object.entries(HEALTH)) {
    const found = new Map();
    for (const member of members) {
      const problem = check(member.report.health, secondsSince(status, member.report.joined));
      if (problem) found.set(problem[1], [problem, [...found.get(problem[1])?.[1] ?? [], member.name]]);
    }
    for (const [[level, text, remedy], names] of found.values()) yield level(key, text.replace(/ @/, () => ` ${list(names)}`), remedy);
  }
}

/** Blames the member that has the most bad links. */
function* linkProblems(status) {
  const alive = status.members.filter(member => member.status === 'ALIVE');
  let bad = pairs(alive).filter(pair => (linkBetween(...pair) ?? 'HEALTHY') !== 'HEALTHY');
  while (bad.length > 0) {
    const [member, own] = alive.map(each => [each, bad.filter(pair => pair.includes(each))]).sort((a, b) => b[1].length - a[1].length)[0];
    const peers = list(own.map(pair => pair.find(end => end !== member).name));
    const states = [...new Set(own.map(pair => linkBetween(...pair).toLowerCase()))].join(' or ');
    yield warning(`link ${member.id}`, own.length > 1 ? `The links from ${member.name} to ${peers} are ${states}.` : `The link between ${member.name} and ${peers} is ${states}.`,
      own.length > 1 ? `Check the bandwidth, packet loss, firewall and CPU of ${member.name}.` : 'Check the network path between them, and the CPU of both.');
    bad = bad.filter(pair => !pair.includes(member));
  }
}

function* stateProblems(status, members) {
  const share = ({report: {budget}}) => budget ? budget.bytes / budget.limit : 0;
  const [fullest] = [...members].sort((a, b) => share(b) - share(a));
  if (fullest && share(fullest) > THRESHOLDS.STATE_SHARE) {
    yield (share(fullest) > THRESHOLDS.STATE_CRITICAL_SHARE ? critical : warning)('budget',
      `The replicated state takes ${Math.floor(100 * share(fullest))} % of its budget of ${size(fullest.report.budget.limit)} on ${fullest.name}. At the limit, writes that grow it are refused.`,
      'The largest stores are listed first below. Drop one or dead jobs, or raise the heap or grapevine.state.budget of all instances. A restart does not help.');
  }
  const {total, items: [first]} = status.lagging;
  if (first) {
    const peer = status.members.find(member => member.id === first.peer)?.name ?? 'a peer';
    yield warning('lagging', `Store “${first.store}” has differed from the replica of ${peer} for ${age(status, first.since)}${total > 1 ? `, and ${count(total - 1, 'other replica')} also lag` : ''}.`,
      'Look for a bad link, rejected input or an overloaded member.', !first.store.startsWith('grapevine.') && viewButton('Show store', {filter: first.store}));
  }
}

function* queueProblems(status) {
  const {total, items} = status.troubled;
  for (const {name, jobs, bytes, problems} of items) {
    const show = state => viewButton('Show jobs', {queue: name, state, offset: 0}, {'aria-label': `Show jobs: ${state} in ${name}`});
    const describe = {
      dead: () => [`holds ${count(jobs.dead, 'dead job')}`, 'Read the errors and fix the cause. Then retry or drop the jobs before they expire.',
        show('dead'), actionButton(status, 'Retry all', 'retry-dead-jobs', name)],
      failing: () => [`has ${count(Math.max(jobs.failing, jobs.retrying), 'failing job')}`, 'Read the errors, and fix the cause before the attempts are used up.', show('retrying')],
      unserved: () => [`has ${count(jobs.waiting, 'waiting job')} and no worker`, 'Start a worker, or check the name of the queue. The jobs are stored meanwhile.', show('waiting')],
      overdue: () => [`has a job that has waited for over ${duration(THRESHOLDS.JOB_DUE_SECONDS)}`, 'If it has a key, look for a retrying or running job with the same key. Otherwise add workers, or raise their concurrency.', show('waiting')],
      large: () => [`takes ${size(bytes)}, which is at or near the default limit`, 'At its limit, enqueue fails. Add workers, drop dead jobs, or raise the heap and the capacity.']
    };
    for (const problem of problems.filter(each => describe[each])) {
      const [text, ...rest] = describe[problem]();
      yield warning(`${problem} ${name}`, `Queue “${name}” ${text}.`, ...rest);
    }
  }
  if (total > items.length) yield warning('queues', `${count(total - items.length, 'other queue')} also need attention.`, 'See the queues below.');
}

function* taskProblems(status) {
  if (doubtOf(status)) return; // the others may have run them
  for (const {name, last, next, isLocal} of tasksOf(status)) {
    const run = isLocal && actionButton(status, 'Run now', 'run-task', name);
    if (last?.status === 'INTERRUPTED') {
      yield warning(`task ${name}`, `The last run of task “${name}” was interrupted on ${last.member}.`, 'Check what it left undone, then run it again.', run);
    } else if (last?.failures > 0) {
      yield warning(`task ${name}`, `Task “${name}” has failed ${last.failures > 1 ? `${number(last.failures)} times in a row` : 'in its last run'}.`,
        [last.error && html('code', {}, last.error), 'Fix the cause, then run it again.'], run);
    }
    if (next && secondsSince(status, next) > THRESHOLDS.TASK_DUE_SECONDS) {
      yield last?.status === 'RUNNING'
        ? warning(`overdue ${name}`, `Task “${name}” has been running on ${last.member} for ${age(status, last.started)}, which holds up its next run.`, 'If it hangs, take a thread dump, and restart that instance.')
        : warning(`overdue ${name}`, `Task “${name}” has been due for ${age(status, next)}.`, 'There is no majority, or the run was too late to start. The logs say which.', run);
    }
  }
}
