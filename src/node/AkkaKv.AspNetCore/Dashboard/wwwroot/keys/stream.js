// Reads the rows of a stream of Redis through the pages of its map. StreamRows.cs describes them.
import { fromBase64, fromText, keyText } from '../core/bytes.js';
import { h } from '../core/dom.js';
import { count, date, number } from '../core/format.js';
import { request } from '../core/http.js';
import { card, table } from '../parts/layout.js';
import { Pager } from '../parts/pager.js';

/**
 * @typedef {{ rank: number, name: string, value: unknown }} Row
 * @typedef {{ kind: string, count: number, items?: Row[], nextCursor?: string }} Page
 */

const entriesMax = 25;
const groupsMax = 10;
const fieldsMax = 20;
const bytesMax = 200;
const lastMillis = 253_402_300_799_999n;

/** @type {(target: string, query: Record<string, string | undefined>) => Promise<Page>} */
async function readPage(target, query) {
  const parts = Object.entries(query).map(([name, text]) => text === undefined ? '' : `&${name}=${encodeURIComponent(text)}`);
  return (await request('GET', target + parts.join(''))).json();
}

/** @param {bigint} id */
const idText = id => `${id >> 64n}-${BigInt.asUintN(64, id)}`;

/** @param {Uint8Array} bytes */
const shortText = bytes => bytes.length > bytesMax ? `${keyText(bytes).slice(0, bytesMax)}…` : keyText(bytes);

/** @param {Row} row An array of RESP with the names and the values of the fields. */
function entryOf({ name, value }) {
  const text = String(value);
  const bytes = text.startsWith('base64:') ? fromBase64(text.slice('base64:'.length)) : fromText(text);
  const parts = [];
  let at = bytes.indexOf(10) + 1;
  while (at < bytes.length && parts.length < 2 * fieldsMax) {
    const start = bytes.indexOf(10, at) + 1;
    const end = start + Number(new TextDecoder().decode(bytes.subarray(at + 1, start)));
    parts.push(shortText(bytes.subarray(start, end)));
    at = end + 2;
  }
  return { id: BigInt(`0x${name.slice(2)}`), parts, isCut: at < bytes.length };
}

/** The entries of a stream, newest first, and its consumer groups. */
export class Stream {
  #target;
  #entries;
  #groups;

  /** @param {string} target The path and query of the key. */
  constructor(target) {
    this.#target = target;
    this.#entries = new Pager(cursor => this.#readEntries(cursor));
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
    return [
      card('Entries', this.#entries.view(({ length, entries }) => [
        h('p', `${count(length, 'item')}, newest first`),
        h('div.items', table(entries, {
          Id: ({ id }) => [h('code', idText(id)), id >> 64n <= lastMillis && h('small', date(Number(id >> 64n)))],
          Fields: ({ parts, isCut }) => [
            parts.map((name, at) => at % 2 === 0 && h('div', h('code', `${name}: ${parts[at + 1]}`))), isCut && '…'],
        })),
      ])),
      card('Consumer groups', this.#groups.view(({ groups }) => table(groups, {
        Group: group => h('span.prose', group.name),
        Consumers: group => number(group.consumers),
        Pending: group => number(group.pending),
        Lag: group => number(group.lag),
        'Last delivered': group => h('code', idText(group.delivered)),
      }))),
    ];
  }

  /** @param {string} [cursor] */
  async #readEntries(cursor) {
    const { items = [], nextCursor } = await this.#readRows({ from: 'e/', to: 'e/~', reverse: 'true', limit: `${entriesMax}`, cursor });
    return { entries: items.map(entryOf), length: await this.#count('e/', 'e/~'), next: nextCursor };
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
   * The difference of two ranks. They come from two reads, so it is approximate while clients write.
   * @param {string} from
   * @param {string} to
   */
  async #count(from, to) {
    const [first, last] = await Promise.all(['false', 'true'].map(async reverse =>
      (await this.#readRows({ from, to, reverse, limit: '1' })).items?.[0]));
    return first && last ? Math.max(1, last.rank - first.rank + 1) : 0;
  }

  /** @param {Record<string, string | undefined>} query */
  #readRows(query) {
    return readPage(this.#target, { path: '/$stream', ...query });
  }
}
