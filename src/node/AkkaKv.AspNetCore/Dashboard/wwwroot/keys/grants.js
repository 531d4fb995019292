import { exactText } from '../core/bytes.js';
import { h } from '../core/dom.js';
import { readablePrefixes } from '../core/session.js';
import { card } from '../parts/layout.js';
import { listingHashOf } from './address.js';
import { KeyListing } from './listing.js';

/** @typedef {{ bucket: string, prefix: string }} Granted */

const listingsMax = 5;

/** @param {Granted} granted */
const titleOf = ({ bucket, prefix }) => `Your keys in ${bucket} that begin with ${exactText(prefix)}`;

/** The keys of a user's grants for prefixes. The node does not list their buckets for that user. */
export class GrantedKeys {
  /** @type {Granted[]} */
  #granted = readablePrefixes();
  #listings = this.#granted.slice(0, listingsMax).map(granted => new KeyListing(granted));

  view() {
    const further = this.#granted.slice(listingsMax);
    return [
      this.#listings.map(listing => listing.keysCard(titleOf(listing))),
      further.length > 0
        && card('Further grants', further.map(granted => h('a.prose', { href: listingHashOf(granted) }, titleOf(granted)))),
    ];
  }
}
