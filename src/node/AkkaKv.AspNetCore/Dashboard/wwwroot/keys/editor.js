import { keyText } from '../core/bytes.js';
import { count, date } from '../core/format.js';
import { refusal } from '../core/session.js';
import { notify } from '../core/state.js';
import { confirmByName } from '../parts/confirm.js';
import { button, fields, form, input, select, submit, textarea } from '../parts/controls.js';
import { openDialog } from '../parts/dialog.js';
import { banner, card, note, row } from '../parts/layout.js';
import { checkedLifetime, structuredType, types } from './types.js';

/** Drops the edits of the key's draft, if it has any and the user agrees. Resolves to false if they stay. */
export async function confirmDiscard(entry) {
  const content = () => `Your edit of ${keyText(entry.key)} is not saved.`;
  if (entry.hasEdits && !await openDialog({ title: 'Discard your edit?', content, verb: 'Discard' })) return false;
  entry.edit();
  return true;
}

export function editorCard(entry) {
  const { draft, values } = entry;
  const refused = refusal('write', entry);
  const deletion = button('Delete', () => remove(entry), { style: 'danger', refusal: refusal('delete', entry) });
  if (entry.isStream) return card('Edit', note('Add and remove entries above. As in Redis, an entry itself never changes.'), row(deletion));
  if (draft.base.isPaged && !draft.base.data) return card('Edit', note('This value is too large to edit as text. Edit its rows above.'), row(deletion));
  const canConflict = values.length > 0 && !entry.isOrdered && types[draft.type].contentType !== structuredType;
  return card('Edit', form(() => save(entry, draft.context),
    draft.context !== entry.context && banner('warning', 'The key has changed since you began to edit.',
      'A save does not replace the newer value.', row(
        button('Discard my edit', () => entry.edit()),
        button('Replace it with my edit', () => save(entry, entry.context), { refusal: refused }))),
    fields(
      select('Type', draft, 'type', Object.keys(types)),
      input('Time to live', draft, 'ttl', { placeholder: values.length > 0 ? 'as before, or 30s, 12h, 7d' : '30s, 12h, 7d' })),
    draft.expiresAt && draft.ttl === '' && note(`The saved value will expire ${date(draft.expiresAt)}.`),
    textarea('Value', draft, 'text', types[draft.type].hint),
    row(
      submit(values.length > 1 ? 'Resolve with this value' : 'Save', refused),
      canConflict && button('Save as a conflict', () => save(entry), { refusal: refused }),
      values.length > 0 && deletion),
    canConflict && note('"Save as a conflict" writes like a client that has not read the key. By default, both values stay.')));
}

async function save(entry, context) {
  const { draft, values } = entry;
  const { type, text, ttl, expiresAt, base } = draft;
  if (text !== '' && text === base.text && (type === 'bytes') !== (base.type === 'bytes')) {
    throw new Error(`The editor does not convert between base64 and text. Choose the type ${base.type} again, or enter a new value.`);
  }
  if (!ttl && Date.parse(expiresAt) <= Date.now()) throw new Error('The value has expired. Enter a new time to live.');
  const headers = {
    'Content-Type': contentTypeOf(draft),
    // Only a new value gets the default lifetime of its bucket.
    ...!ttl && (expiresAt || values.length > 0) && { 'X-AkkaKv-Expires': expiresAt ?? 'never' },
    ...entry.isOrdered && !context && { 'If-None-Match': '*' },
  };
  const siblings = await entry.write('PUT', { context, ttl: ttl && checkedLifetime(ttl), headers, body: types[type].encode(text) });

  // What the user has typed meanwhile is now an edit of the saved value.
  Object.assign(draft, { base: { ...base, type, text }, isChosen: false, ttl: draft.ttl === ttl ? '' : draft.ttl });
  await entry.read();
  return siblings > 1 ? notify('warning', `Saved beside ${count(siblings - 1, 'other value')}. The key has a conflict.`) : 'Saved.';
}

// The editor writes text as UTF-8, whatever the value's charset was.
function contentTypeOf({ type, text, base }) {
  if (type !== base.type || !base.contentType) return types[type].contentType;
  return type === 'bytes' || text === base.text ? base.contentType : base.contentType.replace(/(?<=;\s*charset=)[^;]*/i, 'utf-8');
}

async function remove(entry) {
  const { context, values, bucket } = entry;
  const key = keyText(entry.key);
  const size = await entry.sizeAt('');
  const content = () => `This deletes ${size ?? count(values.length, 'value')} in the bucket ${bucket}. It cannot be undone.`;
  if (!await confirmByName({ title: `Delete ${key}`, name: /^[!-~]{1,40}$/.test(key) ? key : 'delete', content })) return undefined;
  const left = await entry.write('DELETE', { context });
  await entry.read();
  return left > 0 ? notify('warning', 'The key still exists: another client has written to it since you read it.') : 'Deleted.';
}
