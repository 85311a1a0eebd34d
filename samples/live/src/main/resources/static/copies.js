// Tracks each instance's replica of the flags and how long they have differed. The page polls all instances directly, so it sees both
// sides of a partition.

import {send} from './send.js';

const INTERVAL = 400;
const BACKOFF = 3000; // backoff after a failed poll
const NORMAL_LAG = 800; // shorter differences are normal replication lag and are not shown

export class Copies {
  constructor(changed) {
    this.changed = changed;
    this.instances = new Map([[location.port, {port: location.port, askAt: 0, asked: 0}]]);
    this.differing = new Map(); // flag -> start of the difference
    this.watch();
  }

  async watch() {
    await this.refresh();
    setTimeout(() => this.watch(), INTERVAL);
  }

  async refresh() {
    const known = this.instances.size;
    const due = [...this.instances.values()].filter(each => each.askAt <= Date.now());
    await Promise.all(due.map(each => this.ask(each)));
    if (this.instances.size > known) return this.refresh();
    this.compare();
    this.changed();
  }

  async ask(instance) {
    const asked = ++instance.asked;
    let copy;
    try {
      const response = await fetch(`${this.base(instance)}/api/replica`, {signal: AbortSignal.timeout(2000)});
      if (response.ok) copy = await response.json();
    } catch {
      // The instance is down: hide its column until it responds again.
    }
    if (asked !== instance.asked) return; // superseded by a newer request
    instance.copy = copy;
    instance.askAt = copy ? 0 : Date.now() + BACKOFF;
    for (const port of copy?.ports ?? []) {
      if (port && !this.instances.has(port)) this.instances.set(port, {port, askAt: 0, asked: 0});
    }
  }

  base({port}) {
    return port === location.port ? '' : `http://${location.hostname}:${port}`;
  }

  answering() {
    return [...this.instances.values()].filter(each => each.copy)
      .sort((a, b) => a.copy.name.localeCompare(b.copy.name, 'en', {numeric: true}));
  }

  /** Returns the names of the isolated instances. */
  cut() {
    return this.answering().filter(each => each.copy.cutSince > 0).map(each => each.copy.name);
  }

  /** Returns whether either of two named instances reports its link to the other as unhealthy. */
  unhealthy(...ends) {
    return this.answering().some(({copy}) =>
      ends.includes(copy.name) && copy.links.some(link => ends.includes(link.peer) && link.state !== 'HEALTHY'));
  }

  compare() {
    const copies = this.answering().map(each => each.copy);
    const names = new Set(copies.flatMap(copy => Object.keys(copy.flags)));
    for (const name of names) {
      const held = copies.map(copy => copy.flags[name]);
      if (new Set(held.map(flag => JSON.stringify(flag))).size <= 1) this.differing.delete(name);
      else if (!this.differing.has(name)) this.differing.set(name, this.firstWrite(copies, held));
    }
    for (const name of this.differing.keys()) if (!names.has(name)) this.differing.delete(name);
  }

  /** Returns the time of the first unreplicated write, even if it predates this page. Removals have no timestamp. */
  firstWrite(copies, held) {
    const cut = Math.min(...copies.map(copy => copy.cutSince || Infinity));
    return Math.min(Date.now(), ...held.filter(flag => flag?.at >= cut).map(flag => flag.at));
  }

  /** Returns how long each differing flag has differed, in milliseconds. */
  differences() {
    const now = Date.now();
    return new Map([...this.differing].map(([name, since]) => [name, now - since]).filter(([, lasting]) => lasting > NORMAL_LAG));
  }

  /** Writes a flag at one instance, or removes it there. */
  write(instance, name, flag) {
    return this.command(instance, flag ? 'PUT' : 'DELETE', `/api/flags/${encodeURIComponent(name)}`, flag);
  }

  link(instance, cut) {
    return this.command(instance, 'PUT', '/api/link', {cut});
  }

  slow(instance, slow) {
    return this.command(instance, 'PUT', '/api/speed', {slow});
  }

  async command(instance, method, path, body) {
    const done = await send(method, this.base(instance) + path, body);
    await this.refresh();
    return done;
  }
}
