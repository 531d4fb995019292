import { visible } from '../core/bytes.js';
import { h } from '../core/dom.js';
import { count, date, number } from '../core/format.js';
import { request } from '../core/http.js';
import { button } from '../parts/controls.js';
import { badge, card, row, table } from '../parts/layout.js';
import { Pager } from '../parts/pager.js';
import { parsePage } from './json.js';

/**
 * @typedef {{ rank: number, name?: string, value?: string, expiresAt?: string, omitted?: boolean }} Item
 * @typedef {{ kind: string, count?: number, value?: string, items?: Item[], next?: string }} Page
 */

const itemsMax = 25;
const lettersMax = 200;

/** A structured value, one collection and one page at a time. */
export class Items {
  /** @type {string[]} */
  #steps = [];
  #target;
  #pager;

  /** @param {string} target The path and query of the key. */
  constructor(target) {
    this.#target = target;
    this.#pager = this.#pagerOf('');
  }

  read() {
    return this.#pager.read();
  }

  view() {
    const steps = this.#steps;
    return card('Items',
      steps.length > 0 && row(button('Up', () => this.#open(steps.slice(0, -1))), h('code', visible(steps.join('')))),
      this.#pager.view(page => page.value === undefined ? this.#table(page) : h('pre', visible(page.value))));
  }

  /** @param {Page} page */
  #table({ kind, count: total = 0, items = [] }) {
    const isNamed = kind !== 'list' && kind !== 'conflict';
    /** @type {Record<string, (item: Item) => unknown>} */
    const cells = {
      [isNamed ? 'Name' : 'Position']: ({ name, rank, expiresAt }) =>
        [h('span.prose', name === undefined ? number(rank) : visible(name)), expiresAt && h('small', `expires ${date(expiresAt)}`)],
    };
    if (kind !== 'set') cells[kind === 'sorted-set' ? 'Score' : 'Value'] = item => this.#valueOf(kind, item);
    return [
      row(badge(kind === 'conflict' ? 'warning' : 'info', kind.replace('-', ' ')), count(total, 'item')),
      h('div.items', table(items, cells, { keyOf: (/** @type {Item} */ { name, rank }) => name ?? rank })),
    ];
  }

  /**
   * @param {string} kind
   * @param {Item} item
   */
  #valueOf(kind, { rank, name, value = '', omitted }) {
    const step = `${kind === 'conflict' ? '/$conflict' : ''}/${name?.replaceAll('~', '~0').replaceAll('/', '~1') ?? rank}`;
    return [
      h('code', visible(value.slice(0, lettersMax)), value.length > lettersMax && '… '),
      (omitted || value.length > lettersMax) && button('Open', () => this.#open([...this.#steps, step]), { label: `Open ${name ?? rank}` }),
    ];
  }

  /** @param {string[]} steps */
  #open(steps) {
    this.#steps = steps;
    this.#pager = this.#pagerOf(steps.join(''));
  }

  /**
   * @param {string} path
   * @returns {Pager<Page>}
   */
  #pagerOf(path) {
    return new Pager(async cursor => {
      const place = `${path && `&path=${encodeURIComponent(path)}`}${cursor ? `&cursor=${encodeURIComponent(cursor)}` : ''}`;
      const page = parsePage(await (await request('GET', `${this.#target}&limit=${itemsMax}${place}`)).text());
      return { ...page, next: page.nextCursor };
    });
  }
}
