import { fromText, keyText, toPercent, visible } from '../core/bytes.js';
import { h } from '../core/dom.js';
import { bytes, count, time, unknown } from '../core/format.js';
import { call, subscribe } from '../core/http.js';
import { refresh } from '../core/state.js';
import { checkbox, input } from '../parts/controls.js';
import { openDialog } from '../parts/dialog.js';
import { card, note, table } from '../parts/layout.js';
import { keyLink, nameOf } from './address.js';

/**
 * @typedef {{ key?: string, keyBase64?: string }} Name
 * @typedef {{ value?: string, valueBase64?: string, omittedBytes?: number }} Value
 * @typedef {Name & { kind: string, siblings?: Value[], missingNodes?: string[], listing?: { tag?: Name, keys: Name[] } }} Change
 * @typedef {Change & { number: number, at: number }} Row
 */

const rowsMax = 50;
const valueCharsMax = 120;
const drawMillis = 100;

/** @type {Record<string, string>} */
const kinds = { lost: 'changes may be missing', emptied: 'the bucket was emptied', keys: 'keys of the tag' };

/**
 * Asks for the history of a bucket, and keeps its other settings.
 * @param {string} bucket
 * @returns {Promise<string | undefined>} A sentence about the result; undefined if the user cancels.
 */
export async function editHistory(bucket) {
  const typed = { history: '' };
  const result = await openDialog({
    title: `History of ${bucket}`,
    content: () => [
      'A watch can continue for this long. A shorter history, or none, ends the cursors that are older.',
      input('Keep changes for', typed, 'history', { autofocus: true, placeholder: '24h, 7d or none' }),
    ],
    verb: 'Save',
    isReady: () => typed.history.trim() !== '',
    async action() {
      const history = typed.history.trim();
      if (!/^(none|\d+(\.\d+)?(ms|s|m|h|d))$/.test(history)) throw new Error('Enter a number with its unit, such as 24h or 7d, or none.');
      const { settings } = await call('GET', `buckets/${bucket}`);
      await call('PUT', `buckets/${bucket}/settings`, { json: { ...settings, history: history === 'none' ? undefined : history } });
      return history === 'none' ? `${bucket} has no history now.` : `${bucket} keeps its changes for ${history}.`;
    },
  });
  return typeof result === 'string' ? result : undefined;
}

/** @param {Value} sibling */
function valueText({ value, valueBase64, omittedBytes }) {
  if (omittedBytes) return 'large; open the key';
  if (value === undefined) return `binary, ${bytes(atob(valueBase64 ?? '').length)}`;
  return visible(value.slice(0, valueCharsMax)) + (value.length > valueCharsMax ? '…' : '');
}

/** The newest changes of a bucket's keys. With a history they have their values. */
export class LiveChanges {
  /** @type {Row[]} */
  #rows = [];
  /** @type {(() => void) | undefined} */
  #stop;
  #state = '';
  #seen = 0;
  #withValues = false;
  #isDrawDue = false;
  #hasConnected = false;

  /** @param {{ bucket: string, prefix: string }} address */
  constructor({ bucket, prefix }) {
    this.bucket = bucket;
    this.prefix = prefix;
  }

  get isOn() {
    return this.#stop !== undefined;
  }

  set isOn(isWanted) {
    this.#stop?.();
    this.#state = 'Connecting…';
    const path = `watch/${this.bucket}?prefix=${toPercent(fromText(this.prefix))}&wait=4s&values=${this.#withValues}`;
    const onChange = (/** @type {Change} */ change, /** @type {boolean} */ isFirst) => this.#receive(change, isFirst);
    this.#stop = isWanted ? subscribe(path, onChange, (/** @type {Error} */ error) => this.#show(error.message)) : undefined;
    this.#hasConnected = false;
  }

  /** @param {boolean} hasHistory */
  setHistory(hasHistory) {
    if (hasHistory === this.#withValues) return;
    this.#withValues = hasHistory;
    if (this.isOn) this.isOn = true;
  }

  view() {
    const cells = {
      Key: (/** @type {Row} */ row) => this.#subjectOf(row),
      Change: (/** @type {Row} */ { kind }) => kinds[kind] ?? kind,
      Value: (/** @type {Row} */ { siblings, listing }) =>
        h('span.prose', listing ? count(listing.keys.length, 'key') : siblings?.length ? siblings.map(valueText).join(' | ') : unknown),
      Seen: (/** @type {Row} */ { at }) => time(at),
    };
    const hint = this.#withValues ? 'Each change has its committed value.' : 'With a history, changes have values, and expiries show too.';
    return card('Live changes',
      checkbox('Show changes as they happen', this, 'isOn'),
      note(this.isOn ? this.#state : hint),
      this.#rows.length > 0 && table(this.#rows, cells, { keyOf: (/** @type {Row} */ { number }) => number }));
  }

  /** @param {Row} row */
  #subjectOf(row) {
    if (row.listing?.tag) return h('span.prose', keyText(nameOf(row.listing.tag)));
    return (row.key ?? row.keyBase64) === undefined ? unknown : keyLink(this.bucket, row);
  }

  /**
   * @param {Change} change
   * @param {boolean} isFirst A new connection begins now, so the changes since the last one are missing.
   */
  #receive(change, isFirst) {
    const added = change.kind !== 'progress' ? change : isFirst && this.#hasConnected ? { kind: 'lost' } : undefined;
    if (added) this.#rows = [{ ...added, number: ++this.#seen, at: Date.now() }, ...this.#rows].slice(0, rowsMax);
    this.#hasConnected = true;
    const missing = change.missingNodes;
    this.#show(!missing ? this.#state : missing.length > 0 ? `Watching. No response from ${missing.join(', ')}.` : 'Watching.');
  }

  /**
   * A busy bucket has more changes than the page can draw.
   * @param {string} state
   */
  #show(state) {
    this.#state = state;
    if (this.#isDrawDue) return;
    this.#isDrawDue = true;
    setTimeout(() => {
      this.#isDrawDue = false;
      refresh();
    }, drawMillis);
  }
}
