// All writes of values, rows and expiries. A write is planned from a fresh read, and holds only if the key is unchanged since that read.
// So it can carry over what the user has not touched, such as an expiry, without undoing another client's change.
import { call, request } from '../core/http.js';
import { refusal } from '../core/session.js';

/**
 * @typedef {import('./entry.js').Entry} Entry
 * @typedef {{ tag?: string, contentType?: string, expiresAt?: string, data?: Uint8Array }} Value
 * @typedef {{ context?: string, siblings: Value[] }} Read
 * @typedef {{ body: BodyInit, contentType: string, ttl?: string, expiresAt?: string }} Put `expiresAt` may be "never".
 * @typedef {object} Plan Without `put` and `operations` it deletes the key.
 * @property {Read} read The fresh read.
 * @property {Put} [put]
 * @property {string[]} [operations] Each is JSON.
 * @property {string} [context] That of an earlier read, to which the positions in the operations refer.
 * @property {'read' | 'any'} [merging] The operations are also safe beside other writes: if they remove only what was read, or always.
 */

const attemptsMax = 4;

/** The part of the key that the user wants to change is no longer as the page has shown it. */
export class Outdated extends Error {}

/**
 * An operation of an update as JSON.
 * @param {string} op
 * @param {string} path
 * @param {Record<string, string>} [members] Each value is JSON.
 */
export const operation = (op, path, members = {}) =>
  `{"op":"${op}","path":${JSON.stringify(path)}${Object.entries(members).map(([name, json]) => `,"${name}":${json}`).join('')}}`;

/**
 * A replaced part loses its expiry, so these operations set it again. A plan with them must not merge.
 * @param {string} path
 * @param {{ expiresAt?: string }} part
 */
export const keepingExpiry = (path, { expiresAt }) => expiresAt ? [operation('expire', path, { at: JSON.stringify(expiresAt) })] : [];

/**
 * A new expiry gives a value a new tag, so only a value that is too large to load is compared by its tag.
 * @param {Value} one
 * @param {Value} other
 */
export const isSame = ({ data, contentType, tag }, other) => data && other.data
  ? contentType === other.contentType && data.length === other.data.length && data.every((byte, at) => byte === other.data?.[at])
  : tag === other.tag;

/** @type {(some: Value[], others: Value[]) => boolean} */
export const areSame = (some, others) =>
  some.every(one => others.some(other => isSame(one, other))) && others.every(other => some.some(one => isSame(one, other)));

/** @param {Value[]} values They live as long as the longest-lived one. */
export const expiryOf = values => values.every(value => value.expiresAt)
  ? values.map(value => value.expiresAt ?? '').sort((one, other) => Date.parse(other) - Date.parse(one)).at(0)
  : undefined;

/**
 * Writes a change, and reads the key again.
 * @param {Entry} entry
 * @param {() => Promise<Plan | undefined>} prepare Reads, and throws Outdated, or returns no plan if there is nothing to write.
 * @returns {Promise<string | undefined>} The results of the operations as a JSON array; undefined without a plan.
 */
export async function write(entry, prepare) {
  try {
    for (let attempt = 1; attempt <= attemptsMax; attempt++) {
      const plan = await prepare();
      if (!plan) return undefined;

      // A busy key is never unchanged for the time of a read and a write.
      const isBehind = plan.context !== undefined && plan.context !== plan.read.context;
      if (isBehind || (attempt === attemptsMax && plan.merging)) return await merge(entry, plan);
      const results = await writeIfUnchanged(entry, plan).catch(error => error.status === 412 ? undefined : Promise.reject(error));
      if (results !== undefined) return results;
    }
    throw new Outdated('Other clients keep changing the key. Nothing was changed.');
  } finally {
    await entry.read();
  }
}

/**
 * Adds a value beside the present ones, even if the last write wins in this bucket. Without a value it deletes all of them.
 * @param {Entry} entry
 * @param {Put} [put]
 */
export const writeUnconditionally = (entry, put) => send(entry, { put }, {}, put && '&lww=false').finally(() => entry.read());

/** @param {Entry} entry A user who may not see the settings of the bucket must assume one. */
export const mayHaveDefaultLifetime = async ({ bucket }) => Boolean((refusal('read', { bucket, key: [] }) && refusal('operator'))
  || (await call('GET', `buckets/${bucket}`)).settings?.defaultTtl);

/** @param {Plan} plan An update gives the default lifetime of its bucket to a value without an expiry. */
const takesDefaultLifetime = ({ read, operations }) =>
  operations !== undefined && !expiryOf(read.siblings) && !operations.some(json => /^{"op":"(expire|unset)","path":""/.test(json));

/**
 * @param {Entry} entry
 * @param {Plan} plan
 */
async function writeIfUnchanged(entry, plan) {
  const { read, operations = [] } = plan;
  /** @type {Record<string, string>} */
  const condition = read.siblings.length > 0 ? { 'X-AkkaKv-Order': 'if-unchanged', ...contextOf(read.context) } : { 'If-None-Match': '*' };
  if (!takesDefaultLifetime(plan)) return send(entry, plan, condition);
  const results = await send(entry, { operations: [...operations, operation('expire', '', { ttl: 'null' })] }, condition);
  return results.replace(/,null]$/, ']');
}

/**
 * @param {Entry} entry
 * @param {Plan} plan
 */
async function merge(entry, plan) {
  const outdated = new Outdated('Other clients have changed the key meanwhile. Nothing was changed.');
  if (!plan.merging || (takesDefaultLifetime(plan) && await mayHaveDefaultLifetime(entry))) throw outdated;
  if (plan.merging === 'any') return send(entry, plan, {});
  return send(entry, plan, contextOf(plan.context ?? plan.read.context))
    .catch(error => Promise.reject(error.status === 409 || error.status === 412 ? outdated : error));
}

/** @type {(context?: string) => Record<string, string>} */
const contextOf = context => Object.fromEntries(context ? [['X-AkkaKv-Context', context]] : []);

/**
 * @param {Entry} entry
 * @param {{ put?: Put, operations?: string[] }} change
 * @param {Record<string, string>} condition
 * @returns {Promise<string>}
 */
async function send(entry, { put, operations }, condition, query = '') {
  const headers = {
    ...condition,
    ...(put || operations) && { 'Content-Type': put?.contentType ?? 'application/json' },
    ...put?.expiresAt && { 'X-AkkaKv-Expires': put.expiresAt },
  };
  const path = `${entry.target}${query}${put?.ttl ? `&ttl=${encodeURIComponent(put.ttl)}` : ''}`;
  const body = put?.body ?? (operations && `[${operations}]`);
  return (await request(put ? 'PUT' : operations ? 'POST' : 'DELETE', path, { headers, body })).text();
}
