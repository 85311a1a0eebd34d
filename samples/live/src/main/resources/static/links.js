// The links panel: a column per instance, with its links as it sees them and a button that slows them down.

import {byId, element} from './dom.js';

const millis = value => value === null ? '–' : `${value < 1 ? '<1' : value} ms`;

export class Links {
  constructor(copies) {
    this.copies = copies;
  }

  show() {
    const shown = this.copies.answering();
    const list = byId('links');
    const ports = shown.map(each => each.port).join();
    if (list.dataset.ports !== ports) { // otherwise keep the buttons, which may have the focus
      list.dataset.ports = ports;
      list.replaceChildren(...shown.map(each => this.column(each)));
    }
    shown.forEach(({copy}, index) => this.fill(list.children[index], copy));
  }

  column(instance) {
    const column = byId('link-column').content.firstElementChild.cloneNode(true);
    column.querySelector('button').addEventListener('click', () => this.copies.slow(instance, column.dataset.slow === 'false'));
    return column;
  }

  fill(column, {name, slow, cutSince, links}) {
    Object.assign(column.dataset, {name, slow});
    column.querySelector('.copy-name').textContent = name;
    column.querySelector('.sees').textContent = cutSince > 0 ? 'isolated' : slow ? 'slowed down' : '';
    const button = column.querySelector('button');
    button.textContent = slow ? 'Restore' : 'Slow down';
    button.setAttribute('aria-label', `${button.textContent} ${name}`);
    column.querySelector('tbody').replaceChildren(...links.map(link => this.row(link)));
  }

  row({peer, state, roundTrip, delay}) {
    const row = element('tr');
    Object.assign(row.dataset, {peer, health: state});
    row.append(
      element('td', 'peer', peer),
      element('td', 'health', state.toLowerCase()),
      element('td', 'round-trip', millis(roundTrip)),
      element('td', 'delay', millis(delay)));
    return row;
  }
}
