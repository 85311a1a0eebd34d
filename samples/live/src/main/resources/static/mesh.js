// Draws the cluster as a full mesh, its topology at this size, and animates messages along the links.

import {RADIUS, edge, node, pairs, place} from '/actuator/grapevineconsole/assets/mesh.js';
import {byId, svg} from './dom.js';

const TRAVEL = 650;

export class Mesh {
  constructor(members, copies) {
    this.copies = copies;
    this.members = members;
    this.root = byId('mesh');
    this.edges = svg('g');
    this.pulses = svg('g');
    this.nodes = svg('g');
    this.root.append(this.edges, this.pulses, this.nodes);
    this.places = new Map();
    this.still = matchMedia('(prefers-reduced-motion: reduce)');
  }

  draw() {
    const members = this.members.all();
    this.places = place(members.map(member => member.id));
    this.drawEdges();
    this.nodes.replaceChildren(...members.map(member => this.node(member)));
    if (members.length === 0) {
      const empty = svg('text', {class: 'empty'});
      empty.textContent = 'No members yet';
      this.nodes.replaceChildren(empty);
    }
  }

  drawEdges() {
    this.edges.replaceChildren(...this.lines(this.members.present()));
  }

  lines(present) {
    return pairs(present).map(([one, other]) => {
      const mine = one.id === this.members.self || other.id === this.members.self;
      const unhealthy = this.copies.unhealthy(one.name, other.name);
      return edge(this.places.get(one.id), this.places.get(other.id), `${mine ? 'mine' : ''}${unhealthy ? ' unhealthy' : ''}`);
    });
  }

  node(member) {
    const own = member.id === this.members.self;
    const classes = `${member.status}${member.gone ? ' gone' : ''}${this.members.outOfReach(member) ? ' unreachable' : ''}${own ? ' self' : ''}`;
    const group = node(this.places.get(member.id), classes, member.name, this.loadOf(member));
    if (this.members.leads(member)) group.append(this.leaderBadge());
    group.dataset.member = member.id;
    return group;
  }

  leaderBadge() {
    const badge = svg('g', {class: 'leads', transform: `translate(0 ${RADIUS - 5})`});
    const label = svg('text', {y: 3.5});
    label.textContent = 'leader';
    badge.append(svg('rect', {x: -25, y: -8, width: 50, height: 16, rx: 8}), label);
    return badge;
  }

  loadOf(member) {
    if (member.gone) return this.members.outOfReach(member) ? 'no link' : member.status;
    return member.reading ? `${(member.reading.process * 100).toFixed(0)} %` : '';
  }

  load(id) {
    const member = this.members.members.get(id);
    const label = this.nodes.querySelector(`[data-member="${id}"] .load`);
    if (member && label) label.textContent = this.loadOf(member);
  }

  /** Animates a message from one member to all others. */
  pulse(from, kind) {
    const start = this.places.get(from);
    if (!start || this.still.matches || document.hidden) return;
    this.ring(from);
    for (const member of this.members.present()) {
      if (member.id !== from) this.travel(start, this.places.get(member.id), kind);
    }
  }

  ring(id) {
    this.nodes.querySelector(`[data-member="${id}"] .halo`)?.animate(
      [{opacity: .6, transform: 'scale(1)'}, {opacity: 0, transform: 'scale(1.5)'}], {duration: 700, easing: 'ease-out'});
  }

  travel(a, b, kind) {
    const dot = svg('circle', {class: `pulse ${kind}`, r: kind === 'load' ? 2.5 : 5});
    this.pulses.append(dot);
    const move = dot.animate(
      [{transform: `translate(${a.x}px, ${a.y}px)`, opacity: 1}, {transform: `translate(${b.x}px, ${b.y}px)`, opacity: .7}],
      {duration: TRAVEL, easing: 'cubic-bezier(.4, 0, .3, 1)', fill: 'forwards'});
    move.onfinish = () => dot.remove();
    move.oncancel = move.onfinish;
  }
}
