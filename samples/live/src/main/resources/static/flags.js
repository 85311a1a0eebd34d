// The feature flags panel: a row per flag, a column per replica, and whether the replicas have converged.

import {age, byId, element} from './dom.js';

const list = names => new Intl.ListFormat('en').format(names);

/** Sets the text only if it changed, so that screen readers do not repeat it. */
function setText(id, text) {
  if (byId(id).textContent !== text) byId(id).textContent = text;
}

export class Flags {
  constructor(copies) {
    this.copies = copies;
    this.rows = new Map();
    this.healed = undefined; // the last healed instance, the time of the heal and the time to converge
    byId('flags').dataset.empty = 'No flags yet. Add one,\nand it is replicated to every instance.';
    byId('add-flag').addEventListener('submit', event => {
      event.preventDefault();
      this.add();
    });
  }

  show() {
    const shown = this.copies.answering();
    this.showHeads(shown);
    this.showRows(shown);
    this.showAgreement(shown);
  }

  showAgreement(shown) {
    const ages = [...this.copies.differences().values()];
    const differs = ages.length > 0;
    byId('agreement').dataset.state = shown.length === 0 ? 'unknown' : differs ? 'differs' : 'agree';
    setText('verdict', shown.length === 0 ? 'No instance is responding' : differs ? 'Replicas diverged' : 'Replicas in sync');
    setText('difference', differs ? `for ${age(Math.max(...ages))}` : '');
    const together = shown.every(each => each.copy.sees >= shown.length);
    if (this.healed && !this.healed.took && together && !differs) this.healed.took = Date.now() - this.healed.at;
    setText('guide', this.guide(this.copies.cut(), differs));
  }

  guide(cut, differs) {
    if (cut.length > 0) {
      return differs
        ? `Heal ${list(cut)} to merge the writes of both sides. If both changed the same flag, the last write wins.`
        : `The network is partitioned around ${list(cut)}. Toggle flags on both sides.`;
    }
    if (!this.healed) return 'Each column is one instance’s replica. Isolate one, toggle flags on both sides, then heal the partition.';
    const {name, took} = this.healed;
    return took ? `${name} and the others converged ${(took / 1000).toFixed(1)} s after the heal.` : `${name} is reconnecting.`;
  }

  showHeads(shown) {
    const heads = byId('copies');
    const ports = shown.map(each => each.port).join();
    if (heads.dataset.ports !== ports) {
      heads.dataset.ports = ports;
      heads.replaceChildren(...shown.map(each => this.head(each)));
      byId('agreement').style.setProperty('--copies', Math.max(1, shown.length));
      byId('flags').replaceChildren();
      this.rows.clear();
    }
    shown.forEach(({copy}, index) => {
      const head = heads.children[index];
      const isCut = copy.cutSince > 0;
      head.dataset.name = copy.name;
      head.dataset.cut = isCut;
      head.querySelector('.copy-name').textContent = copy.name;
      head.querySelector('.sees').textContent = isCut
        ? `isolated ${age(Date.now() - copy.cutSince)}`
        : `sees ${copy.sees} of ${Math.max(copy.sees, shown.length)}`;
      const button = head.querySelector('button');
      button.textContent = isCut ? 'Heal' : 'Isolate';
      button.setAttribute('aria-label', `${button.textContent} ${copy.name}`);
    });
  }

  head(instance) {
    const head = element('div', 'copy');
    const button = element('button', 'cut');
    button.type = 'button';
    button.addEventListener('click', () => this.link(instance, head.dataset.name, head.dataset.cut === 'false'));
    head.append(element('span', 'copy-name'), element('span', 'sees'), button);
    return head;
  }

  link(instance, name, cut) {
    this.healed = cut ? undefined : {name, at: Date.now()};
    this.copies.link(instance, cut);
  }

  async add() {
    const input = byId('flag-name');
    const name = input.value.trim();
    const own = this.copies.instances.get(location.port);
    if (!this.rows.has(name) && await this.copies.write(own, name, {enabled: false})) input.value = '';
  }

  showRows(shown) {
    const names = [...new Set(shown.flatMap(each => Object.keys(each.copy.flags)))].sort();
    for (const [name, row] of this.rows) {
      if (!names.includes(name)) {
        row.remove();
        this.rows.delete(name);
      }
    }
    names.forEach((name, index) => {
      if (!this.rows.has(name)) {
        this.rows.set(name, this.row(name, shown));
        byId('flags').insertBefore(this.rows.get(name), byId('flags').children[index] ?? null);
      }
      this.showRow(this.rows.get(name), name, shown);
    });
  }

  showRow(row, name, shown) {
    const lasting = this.copies.differences().get(name);
    row.dataset.differs = lasting !== undefined;
    row.querySelector('.lasting').textContent = lasting === undefined ? '' : `≠ ${age(lasting)}`;
    shown.forEach(({copy}, index) => {
      const flag = copy.flags[name];
      const toggle = row.querySelectorAll('.switch')[index];
      toggle.dataset.absent = !flag;
      toggle.setAttribute('aria-checked', String(flag?.enabled ?? false));
      toggle.setAttribute('aria-label', `${name} at ${copy.name}${flag ? '' : ', absent'}`);
      toggle.title = flag ? `${flag.enabled ? 'on' : 'off'}, written at ${flag.instance}` : `absent at ${copy.name}`;
    });
  }

  row(name, shown) {
    const row = element('li');
    row.dataset.flag = name;
    const remove = element('button', 'remove', '×');
    remove.type = 'button';
    remove.setAttribute('aria-label', `Remove ${name}`);
    remove.addEventListener('click', () => this.copies.write(shown.find(each => each.copy?.flags[name]), name));
    const label = element('span', 'flag-text');
    label.append(element('span', 'flag', name), remove, element('span', 'lasting'));
    row.append(label, ...shown.map(instance => {
      const toggle = element('button', 'switch');
      toggle.type = 'button';
      toggle.dataset.at = instance.copy.name;
      toggle.setAttribute('role', 'switch');
      toggle.addEventListener('click', () =>
        this.copies.write(instance, name, {enabled: toggle.getAttribute('aria-checked') !== 'true'}));
      return toggle;
    }));
    return row;
  }
}
