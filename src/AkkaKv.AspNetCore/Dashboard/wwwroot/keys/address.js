import { fromBase64, fromPercent, fromText, keyText, toPercent } from '../core/bytes.js';
import { h } from '../core/dom.js';

// A bucket becomes a part of paths, so a link must not be able to name "..".
export const bucketPattern = '(strong:)?[\\w\\-][\\w.\\-]{0,63}';
const hashPattern = new RegExp(`^#/keys/(?<bucket>${bucketPattern})/(?<key>.+)$`);

export const hashOf = ({ bucket, key }) => `#/keys/${bucket}/${toPercent(key)}`;

export function addressOf(hash) {
  const { bucket, key } = hashPattern.exec(hash)?.groups ?? {};
  return bucket && { bucket, key: fromPercent(key) };
}

/** A link to a key of a response, which has `key` or `keyBase64`. */
export function keyLink(bucket, listed) {
  const key = listed.keyBase64 ? fromBase64(listed.keyBase64) : fromText(listed.key);
  return h('a.prose', { href: hashOf({ bucket, key }) }, keyText(key));
}
