import { button, fields, form, input, submit } from '../parts/controls.js';
import { Pager } from '../parts/pager.js';

/** @typedef {{ text: string, start: number }} Sought */

export const itemsMax = 25;
export const scanLimit = 250;
const scanPagesMax = 80;

/**
 * Reads until it has a full page of matches. It gives up after a while, and its cursor then continues the search.
 * @template Item
 * @template {{ items?: Item[], nextCursor?: string }} Page
 * @param {(cursor?: string) => Promise<Page>} read
 * @param {(item: Item) => boolean} isMatch
 * @param {string} [cursor] The number of matches to skip, a colon, and the store's cursor of the page that has them.
 * @returns {Promise<Page>}
 */
export async function scan(read, isMatch, cursor = '0:') {
  /** @type {Item[]} */
  const items = [];
  let from = cursor.slice(cursor.indexOf(':') + 1);
  for (let pages = 1, start = parseInt(cursor); ; pages++, start = 0) {
    const page = await read(from || undefined);
    const [matches, end] = [page.items?.filter(isMatch) ?? [], start + itemsMax - items.length];
    items.push(...matches.slice(start, end));
    if (matches.length > end) return { ...page, items, nextCursor: `${end}:${from}` };
    if (!page.nextCursor || pages === scanPagesMax) return { ...page, items, nextCursor: page.nextCursor && `0:${page.nextCursor}` };
    from = page.nextCursor;
  }
}

/**
 * The pages of a collection: all of them, those from a position on, or those of a search.
 * @template {{ next?: string }} Page
 */
export class Finder {
  #typed = { text: '', position: '' };
  /** @type {Sought} */
  #sought = { text: '', start: 0 };
  #fetch;
  #pager;

  /** @param {(sought: Sought, cursor?: string) => Promise<Page>} fetch */
  constructor(fetch) {
    this.#fetch = fetch;
    this.#pager = new Pager(cursor => this.#fetch(this.#sought, cursor));
  }

  get page() {
    return this.#pager.page;
  }

  /** The text for a page without rows. */
  get whenEmpty() {
    if (this.#sought.text === '') return this.#sought.start > 0 ? 'There is no item at this position.' : 'None.';
    return this.page?.next ? 'No match so far. The next page continues the search.' : 'No match.';
  }

  read() {
    return this.#pager.read();
  }

  /** @param {string} hint What the search compares. */
  controls(hint) {
    const typed = this.#typed;
    const jump = () => this.#show({ text: '', start: Number(typed.position) });
    return [
      form(() => this.#show({ text: typed.text, start: 0 }), fields(
        input('Search', typed, 'text', { type: 'search', placeholder: hint }),
        submit('Find'),
        (this.#sought.text !== '' || this.#sought.start > 0) && button('Show all items', () => this.#show({ text: '', start: 0 })))),
      form(jump, fields(input('Position', typed, 'position', { type: 'number', min: 0, max: 2 ** 31 - 1, required: true }), submit('Go'))),
    ];
  }

  /** @param {(page: Page) => unknown} content */
  view(content) {
    return this.#pager.view(content);
  }

  /** @param {Sought} sought */
  #show(sought) {
    this.#sought = sought;
    this.#typed.text = sought.text;
    return this.#pager.read([undefined]);
  }
}
