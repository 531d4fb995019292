import { exactText, visible } from '../core/bytes.js';
import { h } from '../core/dom.js';
import { count, number } from '../core/format.js';
import { refusal } from '../core/session.js';
import { button } from '../parts/controls.js';
import { badge, card, row, table } from '../parts/layout.js';
import { expiryBadge } from './expiry.js';
import { Finder, itemsMax, scan, scanLimit } from './finder.js';
import { nouns, Rows, stepOf } from './rows.js';

/**
 * @typedef {import('./rows.js').Item} Item
 * @typedef {{ kind: string, count: number, value?: string, items?: Item[], nextCursor?: string, context?: string }} Read
 * @typedef {{ token: string, isPosition: boolean }} Step
 * @typedef {Read & { next?: string, isByName?: boolean }} Page
 */

const lettersMax = 200;

/** @param {string} text */
const shortened = text => text.length > lettersMax ? `${text.slice(0, lettersMax)}…` : text;

/** @param {Item} item A string is shown as its text, and anything else as JSON. */
const textOf = ({ value = '' }) => value.startsWith('"') ? JSON.parse(value) : value;

/** @param {Step[]} steps */
const pathOf = steps => steps.map(step => step.token).join('');

/** A structured value, one collection and one page at a time. */
export class Items {
  /** @type {Step[]} */
  #steps = [];
  #entry;
  #finder;

  /** @param {import('./entry.js').Entry} entry */
  constructor(entry) {
    this.#entry = entry;
    this.#finder = this.#finderOf('');
  }

  read() {
    return this.#finder.read();
  }

  view() {
    const steps = this.#steps;
    return card('Items',
      steps.length > 0 && row(button('Up', () => this.#open(steps.slice(0, -1))), h('code', visible(pathOf(steps)))),
      this.#finder.view(page => page.value === undefined ? this.#table(page) : h('pre', visible(page.value))));
  }

  /** @param {Page} page */
  #table(page) {
    const { kind, items = [], isByName } = page;
    const place = { path: pathOf(this.#steps), isInElement: this.#steps.some(step => step.isPosition) };
    const rows = nouns[kind] === undefined ? undefined : new Rows(this.#entry, kind, place);
    const refused = refusal('write', this.#entry);

    /** @type {Record<string, (item: Item) => unknown>} */
    const cells = {};
    if (!isByName) cells.Position = ({ rank }) => number(rank);
    if (kind !== 'list' && rows) cells.Name = ({ name = '' }) => h('span.prose.identifier', shortened(exactText(name)));
    if (kind !== 'set') cells[kind === 'sorted-set' ? 'Score' : 'Value'] = item => this.#valueOf(kind, item);
    if (rows) {
      cells.Actions = item => row(
        !item.omitted && button('Edit', () => rows.edit(item), { label: `Edit ${rows.nameOf(item)}`, refusal: refused }),
        button('Remove', () => rows.remove(item), { label: `Remove ${rows.nameOf(item)}`, refusal: refused }));
    }
    return [
      h('div.row.spread',
        row(badge(rows ? 'info' : 'warning', kind.replace('-', ' ')), count(page.count, 'item')),
        rows && button(`New ${nouns[kind]}`, () => rows.add(page), { refusal: refused })),
      rows && h('div.finder', this.#finder.controls(kind === 'list' ? 'any part' : 'start of a name')),
      h('div.items', table(items, cells, { whenEmpty: this.#finder.whenEmpty, keyOf: ({ name, rank }) => name ?? rank })),
    ];
  }

  /**
   * @param {string} kind
   * @param {Item} item
   */
  #valueOf(kind, item) {
    const { rank, name, value = '', omitted, expiresAt } = item;
    const step = { token: `${kind === 'conflict' ? '/$conflict' : ''}${stepOf(name ?? `${rank}`)}`, isPosition: name === undefined };
    const opens = omitted || value.length > lettersMax || /^(\[|{(?!"\$(counter|flag)"))/.test(value);
    return row(
      !omitted && (value.startsWith('"') ? h('span.prose', shortened(exactText(textOf(item)))) : h('code', shortened(visible(value)))),
      expiryBadge(expiresAt),
      opens && kind !== 'sorted-set' && button('Open', () => this.#open([...this.#steps, step]), { label: `Open ${name ?? rank}` }));
  }

  /** @param {Step[]} steps */
  #open(steps) {
    this.#steps = steps;
    this.#finder = this.#finderOf(pathOf(steps));
  }

  /**
   * @param {string} path
   * @returns {Finder<Page>}
   */
  #finderOf(path) {
    /** @type {Finder<Page>} */
    const finder = new Finder(async ({ text, start }, cursor) => {
      const page = text === ''
        ? await this.#read(path, { limit: itemsMax, ...cursor ? { cursor } : start > 0 && { start } })
        : await this.#search(path, finder.page?.kind, text, cursor);
      return { ...page, next: page.nextCursor };
    });
    return finder;
  }

  /**
   * Names are sorted, so their search reads only its matches. A sorted set keeps its names in a map of its own.
   * @param {string} path
   * @param {string | undefined} kind
   * @param {string} text
   * @param {string} [cursor]
   * @returns {Promise<Page>}
   */
  async #search(path, kind, text, cursor) {
    const isMatch = (/** @type {Item} */ item) => textOf(item).includes(text);
    if (kind === 'list') return scan(from => this.#read(path, { limit: scanLimit, cursor: from }), isMatch, cursor);
    const range = { limit: itemsMax, from: text, to: `${text}\u{10ffff}`, cursor };
    return kind === 'sorted-set' ? { ...await this.#read(`${path}/$sorted`, range), kind, isByName: true } : this.#read(path, range);
  }

  /**
   * @param {string} path
   * @param {Record<string, string | number | undefined>} query
   * @returns {Promise<Read>}
   */
  #read(path, query) {
    return this.#entry.readPart(path, query);
  }
}
