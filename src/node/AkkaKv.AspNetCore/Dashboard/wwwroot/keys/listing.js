import { exactText, fromText, toPercent } from '../core/bytes.js';
import { h } from '../core/dom.js';
import { bytes, count, date, millis, sum, unknown } from '../core/format.js';
import { call } from '../core/http.js';
import { refusal } from '../core/session.js';
import { confirmByName } from '../parts/confirm.js';
import { button } from '../parts/controls.js';
import { badge, card, link, row, table, tiles } from '../parts/layout.js';
import { Pager } from '../parts/pager.js';
import { hashOf, keyLink, nameOf } from './address.js';
import { bucketFigures } from './buckets.js';
import { LiveChanges } from './history.js';
import { editSettings } from './settings.js';
import { Stream, streamSize } from './stream.js';
import { structuredType } from './types.js';

/**
 * @typedef {{ contentType: string | null, expiresAt: string | null, valueBytes?: number }} Sibling
 * @typedef {{ key?: string, keyBase64?: string, kind?: string, count?: number, size?: string, siblings: Sibling[], failure?: string }} Row
 */

const rowsMax = 50;
const collections = ['map', 'list', 'set', 'sorted-set'];

/** @type {Record<string, (row: Row) => unknown>} */
const cells = {
  Type: ({ kind = '', siblings, failure }) => h('span.prose', failure ?? [...new Set(siblings.map(({ contentType }) =>
    contentType === structuredType ? kind.replace('-', ' ') : contentType?.split(';')[0] ?? 'untyped'))].join(', ')),
  Size: ({ kind = '', count: items = 0, size, siblings }) =>
    size ?? (collections.includes(kind) ? count(items, 'item') : bytes(sum(siblings.map(({ valueBytes }) => valueBytes)) || undefined)),
  Expires({ siblings }) {
    // The key lives as long as its longest-lived value.
    const end = Math.max(...siblings.map(({ expiresAt }) => expiresAt ? Date.parse(expiresAt) : Infinity));
    const left = end - Date.now();
    return Number.isFinite(end) ? h('span', { title: date(end) }, left > 0 ? `in ${millis(left)}` : 'expired') : unknown;
  },
  Conflicts: ({ kind, count: inner = 1, siblings }) => {
    const values = siblings.length + (kind === 'conflict' ? inner - 1 : 0);
    return values > 1 ? badge('warning', `${values}\u00a0values`) : unknown;
  },
};

/** @param {string} target The store shows a stream as a map with one field. */
async function describe(target) {
  const part = await call('GET', `${target}&limit=0`);
  const isStream = part.kind === 'map' && part.count === 1 && await Stream.isAt(target);
  return isStream ? { ...part, kind: 'stream', size: await streamSize(target) } : part;
}

/** The keys of one bucket in the order of their bytes. */
export class KeyListing {
  #pager;

  /** @param {{ bucket: string, prefix: string }} address */
  constructor({ bucket, prefix }) {
    this.bucket = bucket;
    this.prefix = prefix;
    this.changes = new LiveChanges({ bucket, prefix });
    this.#pager = new Pager(cursor => this.#readPage(cursor));
  }

  read() {
    return this.#pager.read();
  }

  view() {
    const { bucket, prefix } = this;
    const info = this.#pager.page?.info;
    return [
      h('div.row.spread', h('h2', link('keys', 'Buckets'), ` / ${bucket}`), row(
        button('Read again', () => this.read()),
        button('Settings', () => this.#configure(), {
          refusal: refusal('operator') ?? refusal('write', { bucket, key: [] }) ?? refusal('delete', { bucket, key: [] }),
        }),
        button('Empty the bucket', () => this.#empty(), { style: 'danger', refusal: refusal('delete', { bucket, key: [] }) }))),
      info && tiles(Object.fromEntries(Object.entries(bucketFigures).map(([name, of]) => [name, of(info)]))),
      this.keysCard(prefix ? `Keys that begin with ${exactText(prefix)}` : 'All keys'),
      this.changes.view(),
    ];
  }

  /** @param {string} title */
  keysCard(title) {
    const { bucket, prefix } = this;
    const options = { whenEmpty: 'No keys found.', keyOf: (/** @type {Row} */ key) => toPercent(nameOf(key)) };
    return card(title, this.#pager.view(({ rows, next }) => [
      table(rows, { Key: (/** @type {Row} */ key) => keyLink(bucket, key), ...cells }, options),
      prefix && rows.length === 0 && !next
        && h('p', h('a.prose', { href: hashOf({ bucket, key: fromText(prefix) }) }, `Open the key ${exactText(prefix)} to create it`)),
    ]));
  }

  /** @param {string | undefined} cursor */
  async #readPage(cursor) {
    const { bucket, prefix } = this;
    const range = `${prefix && `&prefix=${toPercent(fromText(prefix))}`}${cursor ? `&cursor=${cursor}` : ''}`;
    const [page, info] = await Promise.all([
      call('GET', `keys/${bucket}?sorted=true&limit=${rowsMax}${range}`),
      refusal('read', { bucket, key: [] }) ? undefined : call('GET', `buckets/${bucket}`),
    ]);
    const rows = await Promise.all(page.keys.map(async (/** @type {Row} */ key) => ({
      ...key,
      ...await describe(`kv/${bucket}?key=${toPercent(nameOf(key))}`).catch(error => ({ siblings: [], failure: error.message })),
    })));
    this.changes.setHistory(Boolean(info?.settings?.history));
    return { rows, info, next: page.nextCursor };
  }

  async #configure() {
    const result = await editSettings(this.bucket);
    if (result) await this.read();
    return result;
  }

  async #empty() {
    const { bucket } = this;
    const content = () => `This deletes all keys of ${bucket}${this.prefix && ', not only the listed ones'}. It cannot be undone.`;
    if (!await confirmByName({ title: `Empty ${bucket}`, name: bucket, content })) return undefined;
    const failure = await call('DELETE', `buckets/${bucket}/keys`).then(() => undefined, error => error);
    await this.#pager.read([undefined]);
    if (failure?.outcome === 'not-attempted') throw new Error(`Nothing was deleted. ${failure.message}`);
    if (failure) throw new Error(`The bucket may be emptied, wholly or in part. ${failure.message}`);
    return 'Emptied.';
  }
}
