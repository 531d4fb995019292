import { fromBase64, fromPercent, fromText, keyText, toPercent, toText } from '../core/bytes.js';
import { h } from '../core/dom.js';

// A bucket becomes a part of paths, so a link must not be able to name "..".
export const bucketPattern = '(strong:)?[\\w\\-][\\w.\\-]{0,63}';
const hashPattern = new RegExp(`^#/keys/(?<bucket>${bucketPattern})(?:/(?=.)|\\?key=$)(?<key>.*)$`);
const listingPattern = new RegExp(`^#/keys/(?<bucket>${bucketPattern})/?(\\?prefix=(?<prefix>.*))?$`);

export const hashOf = ({ bucket, key }) => `#/keys/${bucket}${key.length > 0 ? `/${toPercent(key)}` : '?key='}`;

export function addressOf(hash) {
  const { bucket, key } = hashPattern.exec(hash)?.groups ?? {};
  return bucket && { bucket, key: fromPercent(key) };
}

export const listingHashOf = ({ bucket, prefix }) => `#/keys/${bucket}${prefix && `?prefix=${toPercent(fromText(prefix))}`}`;

export function listingOf(hash) {
  const { bucket, prefix = '' } = listingPattern.exec(hash)?.groups ?? {};
  return bucket && { bucket, prefix: toText(fromPercent(prefix)) ?? '' };
}

/** The bytes of a key of a response, which has `key` or `keyBase64`. */
export const nameOf = listed => listed.keyBase64 ? fromBase64(listed.keyBase64) : fromText(listed.key);

export const keyLink = (bucket, listed) => h('a.prose', { href: hashOf({ bucket, key: nameOf(listed) }) }, keyText(nameOf(listed)));
