// The jobs panel: a column per instance, with the unfinished jobs in its replica and the latest attempts it ran.
// The instances are polled directly, so the panel keeps working when the page's own instance is killed.

import {byId, element} from './dom.js';
import {send} from './send.js';

export class Jobs {
  constructor(copies) {
    this.copies = copies;
    const submit = byId('submit-jobs');
    submit.addEventListener('click', () => send('POST', '/api/jobs', {count: Number(submit.value)}));
  }

  show() {
    byId('workers').replaceChildren(...this.copies.answering().map(({copy}) => this.column(copy)));
  }

  column({name, cutSince, unfinished, attempts}) {
    const column = element('li', 'worker');
    column.dataset.name = name;
    column.dataset.cut = cutSince > 0;
    const head = element('p', 'reading');
    head.append(
      element('span', 'copy-name', name),
      element('span', 'sees', cutSince > 0 ? 'isolated' : ''),
      element('span', 'value unfinished', `${unfinished} unfinished`));
    const list = element('ol', 'attempts');
    list.append(...attempts.map(each => this.row(each)));
    column.append(head, list);
    return column;
  }

  row({sender, number, attempt, start, end, done}) {
    const state = done ? 'done' : 'running';
    const row = element('li', attempt > 1 ? 'retried' : '');
    row.dataset.state = state;
    row.style.setProperty('--progress', `${100 * (Date.now() - start) / (end - start)}%`);
    row.append(element('span', 'job', `${sender} #${number}`));
    if (attempt > 1) row.append(element('span', 'attempt', `attempt ${attempt}`));
    row.append(element('span', 'state', state));
    return row;
  }
}
