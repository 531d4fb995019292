import { keyText } from '../core/bytes.js';
import { count, date } from '../core/format.js';
import { refusal } from '../core/session.js';
import { confirmByName } from '../parts/confirm.js';
import { button, fields, form, input, select, submit, textarea } from '../parts/controls.js';
import { banner, card, note, row } from '../parts/layout.js';
import { checkedJson, structuredType, types, wholeNumber } from './types.js';

const member = { label: 'Member', encode: text => `"values":${JSON.stringify([text])}` };
const operations = {
  increment: { label: 'By', encode: text => `"by":${wholeNumber(text)}` },
  include: member,
  exclude: member,
  push: { ...member, label: 'Element' },
  set: { label: 'JSON', encode: text => `"value":${checkedJson(text)}` },
  pop: undefined,
  unset: undefined,
  enable: undefined,
  disable: undefined,
};

export function editorCard(entry) {
  const { draft, values } = entry;
  const refused = refusal('write', entry);
  const deletion = button('Delete', () => remove(entry), { style: 'danger', refusal: refusal('delete', entry) });
  if (entry.isStream) return card('Edit', note('Only the commands of Redis change a stream.'), row(deletion));
  if (draft.base.isPaged && !draft.base.data) return card('Edit', note('This value is too large to edit as text.'), row(deletion));
  const canConflict = values.length > 0 && !entry.isOrdered && types[draft.type].contentType !== structuredType;
  return card('Edit', form(() => save(entry, draft.context),
    draft.context !== entry.context && banner('warning', 'The key has changed since you began to edit.',
      'A save does not replace the newer value.', row(
        button('Discard my edit', () => entry.edit()),
        button('Replace it with my edit', () => save(entry, entry.context), { refusal: refused }))),
    fields(
      select('Type', draft, 'type', Object.keys(types)),
      input('Time to live', draft, 'ttl', { placeholder: draft.expiresAt ? 'as before' : 'none, or 30s, 12h, 7d' })),
    draft.expiresAt && draft.ttl === '' && note(`The saved value will expire ${date(draft.expiresAt)}.`),
    textarea('Value', draft, 'text', types[draft.type].hint),
    row(
      submit(values.length > 1 ? 'Resolve with this value' : 'Save', refused),
      canConflict && button('Save as a conflict', () => save(entry), { refusal: refused }),
      values.length > 0 && deletion),
    canConflict && note('"Save as a conflict" writes like a client that has not read the key. By default, both values stay.')));
}

async function save(entry, context) {
  const { type, text, ttl, expiresAt, base } = entry.draft;
  if (text !== '' && text === base.text && (type === 'bytes') !== (base.type === 'bytes')) {
    throw new Error(`The editor does not convert between base64 and text. Choose the type ${base.type} again, or enter a new value.`);
  }
  if (!ttl && Date.parse(expiresAt) <= Date.now()) throw new Error('The value has expired. Enter a new time to live.');
  const headers = {
    'Content-Type': contentTypeOf(entry.draft),
    ...!ttl && expiresAt && { 'X-AkkaKv-Expires': expiresAt },
    ...entry.isOrdered && !context && { 'If-None-Match': '*' },
  };
  await entry.write('PUT', { context, ttl, headers, body: types[type].encode(text) });
  return 'Saved.';
}

// The editor writes text as UTF-8, whatever the value's charset was.
function contentTypeOf({ type, text, base }) {
  if (type !== base.type || !base.contentType) return types[type].contentType;
  return type === 'bytes' || text === base.text ? base.contentType : base.contentType.replace(/(?<=;\s*charset=)[^;]*/i, 'utf-8');
}

async function remove(entry) {
  const { context, values, bucket } = entry;
  const key = keyText(entry.key);
  const content = () => `This deletes ${count(values.length, 'value')} in the bucket ${bucket}. It cannot be undone.`;
  if (!await confirmByName({ title: `Delete ${key}`, name: /^[!-~]{1,40}$/.test(key) ? key : bucket, content })) return undefined;
  await entry.write('DELETE', { context });
  return 'Deleted.';
}

/** Operations that the store merges with those of other clients. */
export function updateCard(entry) {
  const { operation, values: [value] } = entry;
  const refused = refusal('write', entry);
  const argument = operations[operation.op];
  async function update(op, path, more) {
    const body = `[{"op":"${op}","path":${JSON.stringify(path)}${more ? `,${more}` : ''}}]`;
    await entry.write('POST', { body, headers: { 'Content-Type': 'application/json' } });
    return 'Updated.';
  }

  const expire = ttl => update('expire', '', `"ttl":${JSON.stringify(ttl)}`);
  return card('Update in place',
    value.contentType === structuredType && form(() => update(operation.op, operation.path, argument?.encode(operation.argument)), fields(
      select('Operation', operation, 'op', Object.keys(operations)),
      input('Path', operation, 'path', { placeholder: 'whole value, or /field' }),
      argument && input(argument.label, operation, 'argument', { required: true }),
      submit('Apply', refused))),
    form(() => expire(operation.ttl), fields(
      input('Expire in', operation, 'ttl', { required: true, placeholder: '30s, 12h, 7d' }),
      submit('Set expiry', refused),
      button('Remove expiry', () => expire(null), { refusal: refused }))));
}
