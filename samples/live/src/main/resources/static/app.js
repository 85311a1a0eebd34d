// The page of one instance. Updates arrive as server-sent events; only the flag replicas, jobs and links are polled.

import {connect, json} from '/grapevine/client.js';
import {byId, element} from './dom.js';
import {Chat} from './chat.js';
import {Copies} from './copies.js';
import {Flags} from './flags.js';
import {Jobs} from './jobs.js';
import {Links} from './links.js';
import {Members} from './members.js';
import {Mesh} from './mesh.js';
import {notice} from './send.js';

const NUMBERS = ['No', 'One', 'Two', 'Three', 'Four', 'Five', 'Six', 'Seven', 'Eight', 'Nine', 'Ten'];

const members = new Members(() => show());
const chat = new Chat();
const copies = new Copies(() => {
  flags.show();
  jobs.show();
  links.show();
  mesh.drawEdges();
  members.cutOff(copies.cut());
});
const flags = new Flags(copies);
const jobs = new Jobs(copies);
const links = new Links(copies);
const mesh = new Mesh(members, copies);
let settledAt = Infinity;

// The stream starts by replaying the current state, which should not be animated.
const settled = () => Date.now() > settledAt;

function memberNamed(name) {
  return members.present().find(member => member.name === name)?.id;
}

function show() {
  const present = members.present();
  byId('count').textContent = NUMBERS[present.length] ?? present.length;
  byId('count-word').textContent = present.length === 1 ? 'instance' : 'instances';
  const others = present.filter(member => member.id !== members.self && member.http);
  byId('others').replaceChildren(...others.map(member => {
    const link = element('a', '', member.name);
    link.href = `http://${location.hostname}:${member.http}/`;
    link.target = '_blank';
    return link;
  }));
  // Prefer an instance that LiveCluster restarts over one that was started manually.
  const victim = others.filter(member => /^live-\d$/.test(member.name)).pop() ?? others[others.length - 1] ?? present[0];
  if (victim?.pid) byId('kill').textContent = `kill -9 ${victim.pid}`;
  const self = present.find(member => member.id === members.self);
  if (self?.pid) byId('kill-sender').textContent = `kill -9 ${self.pid}`;
  showLeader();
  mesh.draw();
}

function showLeader() {
  const {leader} = members;
  // With an instance already missing, the rest may not be a majority.
  const whole = members.cut.length === 0 && members.all().length >= 3 && members.all().every(member => !member.gone);
  const hint = whole ? ' Isolate it, and another takes over.' : '';
  let text = '';
  if (leader) text = leader.id ? `${leader.name} leads.${hint}` : 'No leader is known on this side.';
  const line = byId('leader');
  line.dataset.known = Boolean(leader?.id);
  if (line.textContent !== text) line.textContent = text; // a screen reader announces every assignment
}

const WORDS = {live: 'live', lost: 'reconnecting', connecting: 'connecting'};

function state(name) {
  byId('link').dataset.state = name;
  document.body.dataset.state = name;
  members.follow(name === 'live');
  byId('link-text').textContent = WORDS[name];
  notice(name === 'lost' ? 'This instance is not responding. The others keep running, and this page reconnects when it is back.' : '');
}

// A load reading arrives every second, so a short silence reveals a paused process, whose connections stay open.
connect('/api/events', {
  hello: json(({cluster, self}) => {
    state('live');
    settledAt = Date.now() + 1000;
    members.reset(self.id);
    byId('self-name').textContent = self.name;
    document.title = `${self.name} · Grapevine ${cluster}`;
    show();
  }),
  member: json(change => members.member(change)),
  leader: json(leader => members.lead(leader)),
  load: json(load => {
    members.load(load);
    mesh.load(load.member);
    if (settled()) mesh.pulse(load.member, 'load');
  }),
  chat: json(line => {
    chat.line(line);
    if (settled()) mesh.pulse(memberNamed(line.instance), 'chat');
  }),
  'chat-reset': () => chat.gap(),
  flag: json(({value}) => {
    if (settled() && value) mesh.pulse(memberNamed(value.instance), 'flag');
  })
}, {
  silence: 5000,
  maxBackoff: 3000, // so that a restarted instance is seen promptly
  onState: name => {
    if (name !== 'open') state('lost');
  }
});

show();
