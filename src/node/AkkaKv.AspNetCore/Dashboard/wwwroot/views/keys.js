import { fromText, toText } from '../core/bytes.js';
import { h } from '../core/dom.js';
import { refusal } from '../core/session.js';
import { addressOf, bucketPattern, hashOf, listingHashOf, listingOf } from '../keys/address.js';
import { BucketList } from '../keys/buckets.js';
import { entryDetails } from '../keys/details.js';
import { confirmDiscard } from '../keys/editor.js';
import { Entry } from '../keys/entry.js';
import { GrantedKeys } from '../keys/grants.js';
import { KeyListing } from '../keys/listing.js';
import { button, fields, form, input, submit } from '../parts/controls.js';
import { hasUnsavedDialog } from '../parts/dialog.js';
import { banner, card } from '../parts/layout.js';

const bucketRule = 'A bucket has 1 to 64 letters, digits, dots, hyphens and underscores.';
const search = { bucket: 'demo', key: '' };

/** What the page's address names: a key, the keys of a bucket, or all buckets. */
let shown = {};

/** Kept while one of its keys is open, so that the way back leads to the same page. */
let lastListing;

let isAsking = false;

export const hasUnsavedText = () => Boolean(shown.entry?.hasEdits) || hasUnsavedDialog();

/** Opens what the page's address names, and closes the key before. */
export function followKey(hash) {
  if (hash === shown.hash) return;
  if (hash === location.hash && shown.entry?.hasEdits) {
    askBeforeLeaving();
    return;
  }
  if (shown.entry) shown.entry.isWatched = false;
  if (shown.list?.changes) shown.list.changes.isOn = false;
  const [address, listed] = [addressOf(hash), listingOf(hash)];
  shown = { hash, ...address ? openKey(address) : listed ? openListing(listed) : hash.startsWith('#/keys') && openBuckets() };
}

// The browser has changed the address already, so the page returns to the key until the user has decided.
async function askBeforeLeaving() {
  history.pushState(null, '', shown.hash);
  if (isAsking) return;
  isAsking = true;
  const leaves = await confirmDiscard(shown.entry);
  isAsking = false;
  if (leaves) history.back();
}

const openBuckets = () => ({ list: new BucketList(), granted: new GrantedKeys() });

export function keysView() {
  const { hash, entry, list, granted, refused } = shown;
  return [
    card('Find or create a key',
      form(() => go(listingHashOf({ bucket: search.bucket, prefix: search.key })), fields(
        input('Bucket', search, 'bucket', { required: true, pattern: bucketPattern, title: bucketRule }),
        input('Key or prefix', search, 'key'),
        submit('List keys'),
        button('Open', () => go(hashOf({ bucket: search.bucket, key: fromText(search.key) })), {
          refusal: search.key === '' ? 'Enter the name of the key.' : undefined,
        })))),
    refused ? banner('warning', refused) : h('div.stack', { key: hash }, entry ? entryDetails(entry) : [granted?.view(), list?.view()]),
  ];
}

function openKey(address) {
  Object.assign(search, { bucket: address.bucket, key: toText(address.key) ?? '' });
  const refused = refusal('read', address);
  if (refused) return { refused };
  const entry = new Entry(address);
  entry.read();
  return { entry };
}

function openListing({ bucket, prefix }) {
  Object.assign(search, { bucket, key: prefix });
  const refused = refusal('read', { bucket, key: fromText(prefix) });
  if (refused) return { refused };
  if (shown.entry && lastListing?.bucket === bucket && lastListing.prefix === prefix) lastListing.read();
  else lastListing = new KeyListing({ bucket, prefix });
  return { list: lastListing };
}

async function go(hash) {
  if (!new RegExp(`^${bucketPattern}$`).test(search.bucket)) throw new Error(bucketRule);
  if (hash === location.hash) await (shown.entry ?? shown.list)?.read();
  else location.hash = hash;
}
