// Reads the rows of a stream of Redis through the pages of its map. StreamRows.cs describes them.
import { fromBase64, fromText, keyText } from '../core/bytes.js';
import { h } from '../core/dom.js';
import { date, number } from '../core/format.js';
import { request } from '../core/http.js';
import { refusal } from '../core/session.js';
import { button } from '../parts/controls.js';
import { card, row, table } from '../parts/layout.js';
import { Pager } from '../parts/pager.js';
import { addEntry, removeEntry } from './entries.js';
import { Finder, itemsMax, scan, scanLimit } from './finder.js';

/**
 * @typedef {{ rank: number, name: string, value: unknown }} Row
 * @typedef {{ kind: string, count: number, items?: Row[], nextCursor?: string }} Page
 */

const groupsMax = 10;
const fieldsMax = 20;
const bytesMax = 200;
const lastMillis = 253_402_300_799_999n;

/** @type {(target: string, query: Record<string, string | undefined>) => Promise<Page>} */
async function readPage(target, query) {
  const parts = Object.entries(query).map(([name, text]) => text === undefined ? '' : `&${name}=${encodeURIComponent(text)}`);
  return (await request('GET', target + parts.join(''))).json();
}

/**
 * The difference of two ranks. They come from two reads, so it is approximate while clients write.
 * @type {(target: string, from: string, to: string) => Promise<number>}
 */
async function countRows(target, from, to) {
  const [first, last] = await Promise.all(['false', 'true'].map(async reverse =>
    (await readPage(target, { path: '/$stream', from, to, reverse, limit: '1' })).items?.[0]));
  return first && last ? Math.max(1, last.rank - first.rank + 1) : 0;
}

/** @param {number} length */
const entriesText = length => `${number(length)} ${length === 1 ? 'entry' : 'entries'}`;

/** @param {string} target */
export const streamSize = async target => entriesText(await countRows(target, 'e/', 'e/~'));

/** @param {bigint} id */
const idText = id => `${id >> 64n}-${BigInt.asUintN(64, id)}`;

/** @param {Uint8Array} bytes */
const shortText = bytes => bytes.length > bytesMax ? `${keyText(bytes).slice(0, bytesMax)}…` : keyText(bytes);

/** @param {Row} row An array of RESP with the names and the values of the fields. */
function entryOf({ rank, name, value }) {
  const text = String(value);
  const bytes = text.startsWith('base64:') ? fromBase64(text.slice('base64:'.length)) : fromText(text);
  const parts = [];
  let at = bytes.indexOf(10) + 1;
  while (at < bytes.length) {
    const start = bytes.indexOf(10, at) + 1;
    const end = start + Number(new TextDecoder().decode(bytes.subarray(at + 1, start)));
    parts.push(bytes.subarray(start, end));
    at = end + 2;
  }
  return { rank, id: BigInt(`0x${name.slice(2)}`), parts };
}

/** @type {(text: string) => (stored: Row) => boolean} */
const matcherOf = text => stored => {
  const { id, parts } = entryOf(stored);
  return idText(id).startsWith(text) || parts.some(part => new TextDecoder().decode(part).includes(text));
};

/** @param {Uint8Array[]} parts */
const fieldsOf = parts => [
  parts.slice(0, 2 * fieldsMax).map((name, at) => at % 2 === 0 && h('div', h('code', `${shortText(name)}: ${shortText(parts[at + 1])}`))),
  parts.length > 2 * fieldsMax && '…',
];

/** The entries of a stream, newest first, and its consumer groups. */
export class Stream {
  #entry;
  #entries;
  #groups;

  /** @param {import('./entry.js').Entry} entry */
  constructor(entry) {
    this.#entry = entry;
    this.#entries = new Finder((sought, cursor) => this.#readEntries(sought, cursor));
    this.#groups = new Pager(cursor => this.#readGroups(cursor));
  }

  /** @param {string} target A key with a structured value. */
  static async isAt(target) {
    const { kind, count: fields, items } = await readPage(target, { limit: '1' });
    if (kind !== 'map' || fields !== 1 || items?.[0].name !== '$stream') return false;
    const rows = await readPage(target, { path: '/$stream', limit: '1', reverse: 'true' });
    return rows.items?.[0]?.name === 'v1' && /^\d+ \d+ \d+$/.test(String(rows.items[0].value));
  }

  read() {
    return Promise.all([this.#entries.read(), this.#groups.read()]);
  }

  view() {
    const refused = refusal('write', this.#entry);
    return [
      card('Entries', this.#entries.view(({ length, newest, entries }) => [
        h('div.row.spread',
          h('p', `${entriesText(length)}, newest first`), button('New entry', () => addEntry(this.#entry), { refusal: refused })),
        h('div.finder', this.#entries.controls('id or any part')),
        h('div.items', table(entries, {
          Position: ({ rank }) => number(Math.max(0, newest - rank)),
          Id: ({ id }) => [h('code.identifier', idText(id)), id >> 64n <= lastMillis && h('small', date(Number(id >> 64n)))],
          Fields: ({ parts }) => fieldsOf(parts),
          Actions: ({ id }) =>
            row(button('Remove', () => removeEntry(this.#entry, idText(id)), { label: `Remove ${idText(id)}`, refusal: refused })),
        }, { whenEmpty: this.#entries.whenEmpty, keyOf: ({ id }) => idText(id) })),
      ])),
      card('Consumer groups', this.#groups.view(({ groups }) => table(groups, {
        Group: group => h('span.prose', group.name),
        Consumers: group => number(group.consumers),
        Pending: group => number(group.pending),
        Lag: group => number(group.lag),
        'Last delivered': group => h('code.identifier', idText(group.delivered)),
      }))),
    ];
  }

  /**
   * @param {import('./finder.js').Sought} sought
   * @param {string} [cursor]
   */
  async #readEntries({ text, start }, cursor) {
    const all = { from: 'e/', to: 'e/~', reverse: 'true' };
    const { items = [], nextCursor } = await (text === ''
      ? this.#readRows({ ...all, limit: `${itemsMax}`, ...cursor ? { cursor } : { start: `${start}` } })
      : scan(from => this.#readRows({ ...all, limit: `${scanLimit}`, cursor: from }), matcherOf(text), cursor));
    const newest = (await this.#readRows({ ...all, limit: '1' })).items?.[0]?.rank ?? 0;
    return { entries: items.map(entryOf), newest, length: await this.#count('e/', 'e/~'), next: nextCursor };
  }

  /** @param {string} [cursor] */
  async #readGroups(cursor) {
    const { items = [], nextCursor } = await this.#readRows({ from: 'g/', to: 'g/~', limit: `${groupsMax}`, cursor });
    return { groups: await Promise.all(items.map(row => this.#readGroup(row))), next: nextCursor };
  }

  /** @param {Row} row */
  async #readGroup({ name, value }) {
    const [hex, delivered] = [name.slice(2), BigInt(String(value).split(' ')[0])];
    return {
      name: keyText(Uint8Array.from(hex.match(/../g) ?? [], digits => parseInt(digits, 16))),
      delivered,
      consumers: await this.#count(`c/${hex}/`, `c/${hex}/~`),
      pending: await this.#count(`p/${hex}/`, `p/${hex}/~`),
      lag: await this.#count(`e/${delivered.toString(16).toUpperCase().padStart(32, '0')}~`, 'e/~'),
    };
  }

  /**
   * @param {string} from
   * @param {string} to
   */
  #count(from, to) {
    return countRows(this.#entry.target, from, to);
  }

  /** @param {Record<string, string | undefined>} query */
  #readRows(query) {
    return readPage(this.#entry.target, { path: '/$stream', ...query });
  }
}
