import { fromText, toPercent, toText } from '../core/bytes.js';
import { h } from '../core/dom.js';
import { call } from '../core/http.js';
import { refusal } from '../core/session.js';
import { addressOf, bucketPattern, hashOf, keyLink } from '../keys/address.js';
import { entryDetails } from '../keys/details.js';
import { Entry } from '../keys/entry.js';
import { button, fields, form, input, submit } from '../parts/controls.js';
import { banner, card, empty, row } from '../parts/layout.js';

const pageKeysMax = 50;
const bucketRule = 'A bucket has 1 to 64 letters, digits, dots, hyphens and underscores.';
const search = { bucket: 'demo', key: '' };
let entry;
let page;

/** Opens the key that the page's address names, and closes the one before. */
export function followKey(hash) {
  const address = addressOf(hash);
  if (address && entry && hashOf(address) === hashOf(entry)) return;
  if (entry) entry.isWatched = false;
  entry = address && new Entry(address);
  if (!entry) return;
  Object.assign(search, { bucket: entry.bucket, key: toText(entry.key) ?? '' });
  if (!refusal('read', entry)) entry.read();
}

export function keysView() {
  const refused = entry && refusal('read', entry);
  return [
    card('Find or create a key',
      form(open, fields(
        input('Bucket', search, 'bucket', { required: true, pattern: bucketPattern, title: bucketRule }),
        input('Key or prefix', search, 'key', { required: true }),
        submit('Open'),
        button('List keys', () => list(search.bucket, search.key)))),
      page && listing(page),
      !page && !entry && empty('Open any key to read it, or to give it a first value. A bucket needs no setup.')),
    refused ? banner('warning', refused) : entry && h('div.stack', { key: hashOf(entry) }, entryDetails(entry)),
  ];
}

async function open() {
  const hash = hashOf({ bucket: search.bucket, key: fromText(search.key) });
  page = undefined;
  if (hash === location.hash) await entry.read();
  else location.hash = hash;
}

async function list(bucket, prefix, cursor) {
  if (!new RegExp(`^${bucketPattern}$`).test(bucket)) throw new Error(bucketRule);
  const query = `limit=${pageKeysMax}${prefix && `&prefix=${toPercent(fromText(prefix))}`}${cursor ? `&cursor=${cursor}` : ''}`;
  page = { bucket, prefix, ...await call('GET', `keys/${bucket}?${query}`) };
}

const listing = ({ bucket, prefix, keys, nextCursor }) => [
  keys.length > 0
    ? h('ul.legend', keys.map(key => h('li', keyLink(bucket, key))))
    : empty(nextCursor ? 'No keys in this part of the bucket. The next page may have some.' : 'No keys found.'),
  nextCursor && row(button('Next page', () => list(bucket, prefix, nextCursor))),
];
