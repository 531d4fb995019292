import { h } from '../core/dom.js';
import { bytes, count, duration, number } from '../core/format.js';
import { call } from '../core/http.js';
import { readablePrefixes, refusal } from '../core/session.js';
import { button } from '../parts/controls.js';
import { card, note, row, table } from '../parts/layout.js';
import { Pager } from '../parts/pager.js';
import { listingHashOf } from './address.js';
import { quorumText } from './settings.js';

/**
 * @typedef {{ name: string, keys?: number, bytes?: number, n: number, r: number, w: number, lastWriteWins: boolean,
 *   settings?: { defaultTtl?: string, evictAboveBytes?: number, history?: string } }} Bucket
 */

const rowsMax = 100;

/** @param {string} name A user who may read only a prefix of this bucket gets the keys of that prefix. */
export function bucketLink(name) {
  const granted = readablePrefixes().find((/** @type {{ bucket: string }} */ { bucket }) => bucket === name);
  return h('a.prose', { href: listingHashOf(granted ?? { bucket: name, prefix: '' }) }, name);
}

/** @type {Record<string, (bucket: Bucket) => unknown>} */
export const bucketFigures = {
  Keys: bucket => number(bucket.keys),
  Size: ({ bytes: size, settings }) => [bytes(size), settings?.evictAboveBytes && note(`evicts above ${bytes(settings.evictAboveBytes)}`)],
  'N / R / W': ({ n, r, w }) => [n, r, w].map(quorumText).join('\u00a0/\u00a0'),
  Conflicts: ({ name, lastWriteWins }) => name.startsWith('strong:') ? 'none' : lastWriteWins ? 'last wins' : 'kept',
  'Default expiry': ({ settings }) => settings?.defaultTtl ? duration(settings.defaultTtl) : 'none',
  History: ({ settings }) => settings?.history ? duration(settings.history) : 'none',
};

/** The buckets that the user may see. */
export class BucketList {
  #pager = new Pager(async (from = '') => {
    /** @type {{ buckets: Bucket[] }} */
    const { buckets } = await call('GET', 'buckets');
    const rest = buckets.filter(({ name }) => name >= from);
    return { rows: rest.slice(0, rowsMax), total: buckets.length, next: rest.at(rowsMax)?.name };
  });

  view() {
    const whenEmpty = refusal('read') && refusal('operator')
      ? 'You may not read a whole bucket that has keys.'
      : 'No bucket has keys yet. Open any key to give it a first value: a bucket needs no setup.';
    const nameOf = (/** @type {Bucket} */ { name }) => name;
    return card('Buckets', this.#pager.view(({ rows, total }) => [
      table(rows, { Bucket: (/** @type {Bucket} */ { name }) => bucketLink(name), ...bucketFigures }, { whenEmpty, keyOf: nameOf }),
      total > 0 && h('small', `${count(total, 'bucket')}. A size is that of one replica.`),
    ]), row(button('Read again', () => this.#pager.read())));
  }
}
