import { keyText } from '../core/bytes.js';
import { count, date } from '../core/format.js';
import { refusal } from '../core/session.js';
import { notify } from '../core/state.js';
import { confirmByName } from '../parts/confirm.js';
import { button, checkbox, fields, form, input, select, submit, textarea } from '../parts/controls.js';
import { openDialog } from '../parts/dialog.js';
import { banner, card, note, row } from '../parts/layout.js';
import { checkedLifetime, sortedSetFault, structuredType, types, withLineEndsOf } from './types.js';
import { expire } from './update.js';
import { areSame, expiryOf, isSame, Outdated, write, writeUnconditionally } from './write.js';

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
  if (draft.base.isPaged && !draft.base.data)
    return card('Edit', note('This value is too large to edit as text. Edit its rows above.'), row(deletion));
  const canConflict = values.length > 0 && !entry.isOrdered && types[draft.type].contentType !== structuredType;
  const expiresAt = draft.ttl === '' && keptExpiry(draft, values);
  return card('Edit', form(() => save(entry, draft.seen),
    entry.isDraftOutdated && banner('warning', 'The key has changed since you began to edit.',
      'A save is refused, so that the newer state stays.', row(
        button('Discard my edit', () => entry.edit()),
        button('Replace it with my edit', () => save(entry, values), { refusal: refused }))),
    fields(
      select('Type', draft, 'type', Object.keys(types)),
      input('Time to live', draft, 'ttl', { placeholder: values.length > 0 ? 'as before, or 30s, 12h, 7d' : '30s, 12h, 7d' })),
    expiresAt && note(`The saved value will expire ${date(expiresAt)}.`),
    textarea('Value', draft, 'text', types[draft.type].hint),
    row(
      submit(values.length > 1 ? 'Resolve with this value' : 'Save', refused),
      canConflict && button('Save as a conflict', () => saveAsConflict(entry), { refusal: refused }),
      values.length > 0 && deletion),
    canConflict && note('"Save as a conflict" writes like a client that has not read the key, so both values stay.')));
}

// A chosen value keeps its own expiry, and a merge lives as long as the longest-lived value.
const keptExpiry = ({ base, isChosen }, values) => {
  const chosen = isChosen && values.find(value => isSame(value, base));
  return expiryOf(chosen ? [chosen] : values);
};

/** The write of a draft over these values. Only a new value gets the default lifetime of its bucket. */
function putOf(draft, values) {
  const { type, text, ttl, base } = draft;
  if (text !== '' && text === base.text && (type === 'bytes') !== (base.type === 'bytes')) {
    throw new Error(`The editor does not convert between base64 and text. Choose the type ${base.type} again, or enter a new value.`);
  }
  const fault = type === 'document' && !sortedSetFault(base.text) && sortedSetFault(text);
  if (fault) throw new Error(`${fault} Nothing was changed.`);
  return {
    contentType: contentTypeOf(draft),
    body: types[type].encode(type === 'text' || type === 'JSON' ? withLineEndsOf(base.original ?? '', text) : text),
    ttl: ttl && checkedLifetime(ttl),
    expiresAt: !ttl && values.length > 0 ? keptExpiry(draft, values) ?? 'never' : undefined,
  };
}

/** Replaces the values that the user has seen. */
async function save(entry, seen) {
  const [draft, shown] = [{ ...entry.draft }, entry.values];
  if (seen === draft.seen && seen.length === 1 && !entry.hasEditedValue) {
    const result = draft.ttl ? await expire(entry, checkedLifetime(draft.ttl)) : notify('info', 'Nothing was changed.');
    if (entry.draft.ttl === draft.ttl) entry.draft.ttl = '';
    return result;
  }

  let put;
  await write(entry, async () => {
    const read = await entry.readValues();
    if (!areSame(seen, read.siblings) || (draft.ttl && expiryOf(shown) !== expiryOf(read.siblings)))
      throw new Outdated('Nothing was saved, because another client has changed the key. The page shows its present state.');
    return { read, put: put = putOf(draft, read.siblings) };
  });
  continueFrom(entry, draft, put);
  return 'Saved.';
}

async function saveAsConflict(entry) {
  const draft = { ...entry.draft };
  const put = putOf(draft, entry.values);
  await writeUnconditionally(entry, put);
  continueFrom(entry, draft, put);
  const others = entry.values.length - 1;
  return others > 0 ? notify('warning', `Saved beside ${count(others, 'other value')}. The key has a conflict.`) : 'Saved.';
}

// What the user has typed during the save is now an edit of the saved value.
function continueFrom(entry, { type, text, ttl, base }, { contentType, body }) {
  const saved = { ...base, type, text, contentType, data: body };
  Object.assign(entry.draft, { base: saved, seen: [saved], isChosen: false, ttl: entry.draft.ttl === ttl ? '' : entry.draft.ttl });
  entry.renewDraft();
}

// The editor writes text as UTF-8, whatever the value's charset was.
function contentTypeOf({ type, text, base }) {
  if (type !== base.type || !base.contentType) return types[type].contentType;
  return type === 'bytes' || text === base.text ? base.contentType : base.contentType.replace(/(?<=;\s*charset=)[^;]*/i, 'utf-8');
}

async function remove(entry) {
  const { values, subject } = entry;
  const [view, key] = [location.href, keyText(entry.key)];
  const size = await entry.sizeAt('') ?? count(values.length, 'value');
  const choice = { wasRefused: false, isForced: false };
  const content = () => [
    `This deletes ${size}. It cannot be undone.`,
    choice.wasRefused && checkbox('Also delete what other clients have written', choice, 'isForced'),
  ];
  async function prepare() {
    const read = await entry.readValues();
    if (read.siblings.length === 0) return undefined;
    if (!areSame(values, read.siblings)) throw new Outdated('Nothing was deleted, because another client has changed the key.');
    return { read };
  }

  async function action() {
    const result = await (choice.isForced ? writeUnconditionally(entry) : write(entry, prepare)).catch(error => {
      choice.wasRefused ||= error instanceof Outdated;
      throw error;
    });
    return result === undefined ? 'Nothing was changed, because the key was gone already.' : 'Deleted.';
  }

  return confirmByName({ title: `Delete ${key}`, subject, name: /^[!-~]{1,40}$/.test(key) ? key : 'delete', content, view, action });
}
