// The card that runs one operation on a structured value, or changes the expiry of any value.
import { refusal } from '../core/session.js';
import { notify } from '../core/state.js';
import { button, fields, form, input, select, submit } from '../parts/controls.js';
import { openDialog } from '../parts/dialog.js';
import { card } from '../parts/layout.js';
import { operation } from './rows.js';
import { checkedJson, checkedLifetime, structuredType, wholeNumber } from './types.js';

/**
 * @typedef {import('./entry.js').Entry} Entry
 * @typedef {{ value?: string } | undefined} Part
 * @typedef {object} Kind
 * @property {string} [label] That of its argument.
 * @property {(text: string) => Record<string, string>} [encode]
 * @property {(before: Part, text: string) => string | false} [whyNeedless] Why it would change nothing.
 * @property {(result: string) => string | undefined} [report] What its result means; undefined if it has changed nothing.
 * @property {string} [harm] What it does to a collection at its path.
 */

/** @param {string} text */
const values = text => ({ values: JSON.stringify([text]) });

/** @type {(state: boolean) => Kind} */
const flag = state => ({ whyNeedless: before => before?.value === `{"$flag":${state}}` && `the flag is ${state} already` });

/** @type {Record<string, Kind>} */
const kinds = {
  increment: {
    label: 'By',
    encode: text => ({ by: wholeNumber(text) }),
    whyNeedless: (_, text) => Number(text) === 0 && 'the amount is 0',
    report: result => `Updated. The counter is ${result}.`,
  },
  include: { label: 'Member', encode: values, report: result => result === '0' ? undefined : 'Updated. The member was added.' },
  exclude: { label: 'Member', encode: values, report: result => result === '0' ? undefined : 'Updated. The member was removed.' },
  push: { label: 'Element', encode: values, report: result => `Updated. The length of the list is ${result}.` },
  set: {
    label: 'JSON',
    encode: text => ({ value: checkedJson(text) }),
    whyNeedless: (before, text) => before?.value === text.trim() && 'the path has this value already',
    harm: 'replaces',
  },
  pop: { report: result => result === '[]' ? undefined : `Updated. The element ${result.slice(1, -1).slice(0, 200)} was removed.` },
  unset: { whyNeedless: before => !before && 'the path has no value', harm: 'removes' },
  enable: flag(true),
  disable: flag(false),
};

/** @param {string} [reason] */
const unchanged = reason => notify('info', `Nothing was changed${reason ? `, because ${reason}` : ''}.`);

/** @param {Entry} entry */
async function apply(entry) {
  const { op, path, argument } = entry.operation;
  const { encode, whyNeedless, report = () => 'Updated.', harm } = kinds[op];
  const members = encode?.(argument);
  if (path !== '' && !path.startsWith('/')) throw new Error('A path is empty, or begins with a slash, as in /visits.');
  const reason = whyNeedless?.(await entry.partAt(path), argument);
  if (reason) return unchanged(reason);

  const size = harm && await entry.sizeAt(path);
  const content = () => `This ${harm} ${size}${path && ` at ${path}`}. All of them go. It cannot be undone.`;
  if (size && !await openDialog({ title: 'Remove all items?', content, verb: 'Remove them' })) return undefined;
  const expiry = op === 'unset' && path === '' ? [] : await keptExpiry(entry, op === 'set' && path === '');
  const results = await entry.update([operation(op, path, members), ...expiry]);
  return report(results.slice(1, expiry.length > 0 ? -',null]'.length : -1)) ?? unchanged();
}

/**
 * @param {Entry} entry
 * @param {boolean} isReplaced A new whole value would lose the expiry of the old one.
 */
async function keptExpiry(entry, isReplaced) {
  const expiresAt = isReplaced && (await entry.partAt(''))?.expiresAt;
  return expiresAt ? [operation('expire', '', { at: JSON.stringify(expiresAt) })] : entry.keepingExpiry();
}

/**
 * @param {Entry} entry
 * @param {string | null} ttl
 */
async function expire(entry, ttl) {
  if (ttl === null && (await entry.keepingExpiry()).length > 0) return unchanged('the value has no expiry');
  await entry.update([operation('expire', '', { ttl: JSON.stringify(ttl) })]);
  return ttl === null ? 'Updated. The value no longer expires.' : `Updated. The value expires in ${ttl}.`;
}

/** @param {Entry & { values: { contentType?: string }[], isStream: boolean }} entry */
export function updateCard(entry) {
  const { operation: typed, values: [value] } = entry;
  const refused = refusal('write', entry);
  const { label } = kinds[typed.op];
  return card('Update in place',
    value.contentType === structuredType && !entry.isStream && form(() => apply(entry), fields(
      select('Operation', typed, 'op', Object.keys(kinds)),
      input('Path', typed, 'path', { placeholder: 'whole value, or /field' }),
      label && input(label, typed, 'argument', { required: true }),
      submit('Apply', refused))),
    form(() => expire(entry, checkedLifetime(typed.ttl)), fields(
      input('Expire in', typed, 'ttl', { required: true, placeholder: '30s, 12h, 7d' }),
      submit('Set expiry', refused),
      button('Remove expiry', () => expire(entry, null), { refusal: refused }))));
}
