// The card that runs one operation on a structured value, or changes the expiry of any value.
import { visible } from '../core/bytes.js';
import { refusal } from '../core/session.js';
import { notify } from '../core/state.js';
import { button, fields, form, input, select, submit } from '../parts/controls.js';
import { openDialog } from '../parts/dialog.js';
import { card } from '../parts/layout.js';
import { sizeOf } from './entry.js';
import { checkedJson, checkedLifetime, sortedSetFault, structuredType, wholeNumber } from './types.js';
import { areSame, expiryOf, keepingExpiry, operation, Outdated, write } from './write.js';

/**
 * @typedef {import('./write.js').Value} Value
 * @typedef {import('./entry.js').Entry & { values: Value[], context?: string, isStream: boolean }} Entry
 * @typedef {import('./write.js').Read & { kind: string, count: number, value?: string, expiresAt?: string }} Part
 * @typedef {object} Kind
 * @property {string} [label] That of its argument.
 * @property {string} [needs] The kind of part that it changes. The store would keep its result beside any other, as a conflict.
 * @property {RegExp} [adopts] The scalars that it turns into that kind.
 * @property {(text: string) => Record<string, string>} [encode]
 * @property {(before: Part, text: string) => string | false} [whyNeedless] Why it would change nothing.
 * @property {(result: string) => string | undefined} [report] What its result means; undefined if it has changed nothing.
 * @property {string} [harm] What it does to a collection at its path.
 */

/** @param {string} text */
const values = text => ({ values: JSON.stringify([text]) });

/** @type {(state: boolean) => Kind} */
const flag = state => ({
  needs: 'flag',
  adopts: /^(true|false)$/,
  whyNeedless: before => before.value === `{"$flag":${state}}` && `the flag is ${state} already`,
});

/** @type {(effect: string) => Kind} */
const membership = effect =>
  ({ label: 'Member', needs: 'set', encode: values, report: result => result === '0' ? undefined : `Updated. The member was ${effect}.` });

/** @type {Record<string, Kind>} */
const kinds = {
  increment: {
    label: 'By',
    needs: 'counter',
    adopts: /^-?\d+$/,
    encode: text => ({ by: wholeNumber(text) }),
    whyNeedless: (_, text) => Number(text) === 0 && 'the amount is 0',
    report: result => `Updated. The counter is ${result}.`,
  },
  include: membership('added'),
  exclude: membership('removed'),
  push: { label: 'Element', needs: 'list', encode: values, report: result => `Updated. The length of the list is ${result}.` },
  set: {
    label: 'JSON',
    encode: text => ({ value: checkedJson(text) }),
    whyNeedless: (before, text) => before.value === text.trim() && 'the path has this value already',
    harm: 'replaces',
  },
  pop: {
    needs: 'list',
    report: result => result === '[]' ? undefined : `Updated. The element ${result.slice(1, -1).slice(0, 200)} was removed.`,
  },
  unset: { whyNeedless: before => before.kind === 'absent' && 'the path has no value', harm: 'removes' },
  enable: flag(true),
  disable: flag(false),
};

/** @param {string} [reason] */
const unchanged = reason => notify('info', `Nothing was changed${reason ? `, because ${reason}` : ''}.`);

/** @param {Part} part */
const nameOf = ({ kind, value = '' }) => kind === 'register' ? visible(value).slice(0, 200) : `a ${kind.replace('-', ' ')}`;

/**
 * Why the operation would put a second type beside a value; false if it fits.
 * @param {Entry} entry
 * @param {string} op
 * @param {Part[]} parts Those on the way from the whole value to the path.
 */
function whyUnfit(entry, op, parts) {
  const { needs, adopts } = kinds[op];
  const nearest = parts.findLast(part => part.kind !== 'absent');
  if (!nearest) return false;
  if (nearest !== parts.at(-1)) return nearest.kind !== 'map' && `Only a map can get a new field, but the path is in ${nameOf(nearest)}.`;

  // A field of a hash has a number as a string, which the databases of Redis count on.
  const isOfRedis = op === 'increment' && entry.isOrdered && !entry.isStrong && parts.length === 2;
  const scalar = (isOfRedis ? nearest.value?.replace(/^"(.*)"$/, '$1') : nearest.value) ?? '';
  return needs !== undefined && needs !== nearest.kind && !adopts?.test(scalar) && `"${op}" needs a ${needs}; found ${nameOf(nearest)}.`;
}

/** @param {Entry} entry */
async function apply(entry) {
  const { op, path, argument } = entry.operation;
  const { encode, whyNeedless, report = () => 'Updated.', harm } = kinds[op];
  const [view, members, shown] = [location.href, encode?.(argument), entry.context];
  if (path !== '' && !path.startsWith('/')) throw new Error('A path is empty, or begins with a slash, as in /visits.');
  const fault = op === 'set' && path === '' && sortedSetFault(argument);
  if (fault) throw new Error(`${fault} Nothing was changed.`);
  /** @type {Part} */
  const before = await entry.readPart(path);
  const reason = whyNeedless?.(before, argument);
  if (reason) return unchanged(reason);

  // The page may not have shown a part that another client has just written.
  const lost = harm && (sizeOf(before) ?? (before.kind !== 'absent' && before.context !== shown && nameOf(before)));
  const content = () => `This ${harm} ${lost}${path && ` at ${path}`}. ${before.count > 0 ? 'All of them go. ' : ''}It cannot be undone.`;
  const [title, verb] = before.count > 0 ? ['Remove all items?', 'Remove them'] : ['The key has changed', 'Continue'];
  if (lost && !await openDialog({ title, subject: entry.subject, content, verb, view })) return undefined;

  const results = await write(entry, async () => {
    /** @type {Part} */
    const read = await entry.readPart(path);
    const outer = await Promise.all([...path.matchAll(/\//g)].map(({ index }) => entry.readPart(path.slice(0, index))));
    const unfit = whyUnfit(entry, op, [...outer, read]);
    if (unfit) throw new Error(`${unfit} Nothing was changed.`);
    const isInElement = outer.some(part => part.kind === 'list');
    const isReplaced = read.kind !== before.kind || read.value !== before.value || (read.count > 0 && read.context !== before.context);
    if ((harm && isReplaced) || (isInElement && read.context !== shown))
      throw new Outdated('Nothing was changed, because another client has written to the key. The page shows its present state.');
    const expiry = op === 'set' ? keepingExpiry(path, read) : [];
    const merging = isInElement || expiry.length > 0 || (harm && read.count > 0) ? undefined : harm ? 'read' : 'any';
    return { read, operations: [operation(op, path, members), ...expiry], merging };
  });
  return report(results?.slice(1, -1) ?? '') ?? unchanged();
}

/**
 * Changes the expiry that the page shows. A plain value must still be the shown one, while a structured one may have other items.
 * @param {Entry} entry
 * @param {string | null} ttl
 */
export async function expire(entry, ttl) {
  const shown = entry.values;
  const isStructured = shown[0].contentType === structuredType;
  const results = await write(entry, async () => {
    /** @type {import('./write.js').Read} */
    const read = await (isStructured ? entry.readPart('') : entry.readValues());
    const isShown = isStructured ? read.siblings.every(value => value.contentType === structuredType) : areSame(shown, read.siblings);
    if (!isShown || expiryOf(shown) !== expiryOf(read.siblings))
      throw new Outdated('Nothing was changed, because another client has changed the key. The page shows its present state.');
    if (ttl === null && !expiryOf(read.siblings)) return undefined;
    return { read, operations: [operation('expire', '', { ttl: JSON.stringify(ttl) })], merging: isStructured ? 'any' : undefined };
  });
  if (results === undefined) return unchanged('the value has no expiry');
  return ttl === null ? 'Updated. The value no longer expires.' : `Updated. The value expires in ${ttl}.`;
}

/** @param {Entry} entry */
export function updateCard(entry) {
  const { operation: typed, values: [value] } = entry;
  const refused = refusal('write', entry);
  const { label } = kinds[typed.op];
  return card('Update in place',
    value.contentType === structuredType && !entry.isStream && form(() => apply(entry), fields(
      select('Operation', typed, 'op', Object.keys(kinds)),
      input('Path', typed, 'path', { placeholder: 'empty, or /field' }),
      label && input(label, typed, 'argument', { required: true }),
      submit('Apply', refused))),
    form(() => expire(entry, checkedLifetime(typed.ttl)), fields(
      input('Expire in', typed, 'ttl', { required: true, placeholder: '30s, 12h, 7d' }),
      submit('Set expiry', refused),
      button('Remove expiry', () => expire(entry, null), { refusal: refused }))));
}
