import { fromText, keyText, toPercent, visible } from '../core/bytes.js';
import { h } from '../core/dom.js';
import { bytes, count, time, unknown } from '../core/format.js';
import { subscribe } from '../core/http.js';
import { refresh } from '../core/state.js';
import { checkbox } from '../parts/controls.js';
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
    const onChange = (/** @type {Change} */ change) => this.#receive(change);
    this.#stop = isWanted ? subscribe(path, onChange, (/** @type {Error} */ error) => this.#show(error.message)) : undefined;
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

  /** @param {Change} change */
  #receive(change) {
    if (change.kind !== 'progress') this.#rows = [{ ...change, number: ++this.#seen, at: Date.now() }, ...this.#rows].slice(0, rowsMax);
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
