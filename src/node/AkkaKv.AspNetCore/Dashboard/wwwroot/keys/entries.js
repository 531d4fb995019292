// Adds and removes one entry of a stream. Each resolves to a sentence about its result, or to undefined if the user cancels.
import { call } from '../core/http.js';
import { button, input, textarea } from '../parts/controls.js';
import { openDialog } from '../parts/dialog.js';
import { row } from '../parts/layout.js';
import { expiryOf, mayHaveDefaultLifetime, operation, write } from './write.js';

/** @typedef {import('./entry.js').Entry} Entry */

/**
 * @param {Entry} entry
 * @param {() => Promise<{ id: string }>} send
 */
async function change(entry, send) {
  const mayGetDefault = !expiryOf((await entry.readPart('')).siblings) && await mayHaveDefaultLifetime(entry);
  const { id } = await send().finally(() => entry.read());

  // A command cannot decline the default lifetime of its bucket, so that is removed afterwards.
  if (mayGetDefault) {
    await write(entry, async () => {
      const read = await entry.readPart('');
      return expiryOf(read.siblings) ? { read, operations: [operation('expire', '', { ttl: 'null' })], merging: 'any' } : undefined;
    });
  }
  return id;
}

/** @param {Entry} entry */
export function addEntry(entry) {
  const pairs = [{ name: '', value: '' }];
  const content = () => [
    pairs.map((pair, index) => [
      input(`Field ${index + 1}`, pair, 'name', { required: index === 0 }),
      textarea(`Value ${index + 1}`, pair, 'value'),
    ]),
    row(button('Another field', () => pairs.push({ name: '', value: '' }))),
  ];
  async function action() {
    const json = { fields: pairs.filter(({ name, value }) => name || value).flatMap(({ name, value }) => [name, value]) };
    return `The entry ${await change(entry, () => call('POST', `streams/${entry.bucket}${entry.query}`, { json }))} was added.`;
  }

  const hasEdits = () => pairs.some(({ name, value }) => name || value);
  return openDialog({ title: 'New entry', subject: entry.subject, content, verb: 'Add', hasEdits, action });
}

/**
 * @param {Entry} entry
 * @param {string} id
 */
export const removeEntry = (entry, id) => openDialog({
  title: `Remove ${id}`,
  subject: entry.subject,
  content: () => 'This removes the entry. It cannot be undone.',
  verb: 'Remove the row',
  action: async () => `The entry ${await change(entry, () => call('DELETE', `streams/${entry.bucket}/${id}${entry.query}`))} was removed.`,
});
