import { date } from '../core/format.js';
import { badge } from '../parts/layout.js';

/**
 * A value stays on the page after its expiry, until the key is read again.
 * @param {string | null | undefined} expiresAt
 */
export const expiryBadge = expiresAt => expiresAt
  && (Date.parse(expiresAt) > Date.now() ? badge('warning', `expires ${date(expiresAt)}`) : badge('error', `expired ${date(expiresAt)}`));
