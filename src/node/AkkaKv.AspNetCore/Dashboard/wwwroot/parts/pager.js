import { h } from '../core/dom.js';
import { refresh } from '../core/state.js';
import { button } from './controls.js';
import { banner, empty, row } from './layout.js';

/**
 * Pages that are read one at a time. It remembers the cursors of the earlier ones, and drops a response that a later request overtook.
 * @template {{ next?: string }} Page
 */
export class Pager {
  /** @type {Page | undefined} */
  page;
  /** @type {string | undefined} */
  failure;
  /** @type {(string | undefined)[]} */
  #cursors = [undefined];
  #reads = 0;
  #fetch;

  /** @param {(cursor?: string) => Promise<Page>} fetch */
  constructor(fetch) {
    this.#fetch = fetch;
    this.read();
  }

  async read(cursors = this.#cursors) {
    const number = ++this.#reads;
    const found = await this.#fetch(cursors.at(-1)).then(page => ({ page, failure: undefined }), error => ({ failure: error.message }));
    if (number !== this.#reads) return;
    Object.assign(this, found);
    if (!found.failure) this.#cursors = cursors;
    refresh();
  }

  /** @param {(page: Page) => unknown} content */
  view(content) {
    const { page, failure } = this;
    const cursors = this.#cursors;
    return [
      failure && h('div', { role: 'alert' }, banner('error', failure)),
      page ? content(page) : !failure && empty('Reading…'),
      pageButtons('page', `Page ${cursors.length}`,
        cursors.length > 1 && (() => this.read(cursors.slice(0, -1))),
        page?.next !== undefined && (() => this.read([...cursors, page.next]))),
    ];
  }
}

/**
 * @param {string} noun
 * @param {string} place
 * @param {false | (() => unknown)} back
 * @param {false | (() => unknown)} forward
 */
export const pageButtons = (noun, place, back, forward) => (back || forward) && row(
  button(`Previous ${noun}`, back, { refusal: back ? undefined : 'This is the first page.' }),
  h('span.muted', place),
  button(`Next ${noun}`, forward, { refusal: forward ? undefined : 'This is the last page.' }));
