// The dialog with the settings of a bucket. It sends only those that the user has changed.
import { call } from '../core/http.js';
import { fields, input, select } from '../parts/controls.js';
import { openDialog } from '../parts/dialog.js';
import { banner, note } from '../parts/layout.js';

/**
 * @typedef {string | number | boolean} Value
 * @typedef {object} Setting
 * @property {string} label
 * @property {string} hint
 * @property {(value: Value) => string} show
 * @property {(text: string) => Value | undefined} parse Undefined for a malformed text.
 * @property {string} [harm] What a new value may cost.
 * @property {string[]} [choices]
 * @property {boolean} [suitsStrong]
 */

/** @type {Record<string, number>} */
const quorums = { local: -2, each: -3 };
/** @type {Record<string, number>} */
const timeUnits = { d: 86_400_000, h: 3_600_000, m: 60_000, s: 1000, ms: 1 };
/** @type {Record<string, number>} */
const sizeUnits = { TiB: 2 ** 40, TB: 1e12, GiB: 2 ** 30, GB: 1e9, MiB: 2 ** 20, MB: 1e6, KiB: 2 ** 10, KB: 1000, B: 1 };

/** @param {Value} value */
export const quorumText = value => Object.keys(quorums).find(name => quorums[name] === value) ?? `${value}`;

/** @type {(units: Record<string, number>) => (value: Value) => string} */
const exactIn = units => value => {
  const amount = parseFloat(`${value}`);
  const [name, size] = Object.entries(units).find(([, unit]) => amount % unit === 0 || unit === 1) ?? ['', 1];
  return `${amount / size}${name}`;
};

/** @type {(text: string, units: Record<string, number>) => number | undefined} */
function amountOf(text, units) {
  const [, digits, unit = ''] = /^(\d+(?:\.\d+)?) ?([a-z]+)$/i.exec(text) ?? [];
  const [, size = NaN] = Object.entries(units).find(([name]) => name.toLowerCase() === unit.toLowerCase()) ?? [];
  const amount = Math.round(Number(digits) * size);
  return Number.isSafeInteger(amount) && amount > 0 ? amount : undefined;
}

const quorum = {
  show: quorumText,
  parse: (/** @type {string} */ text) => /^(local|each)$/.test(text) ? quorums[text] : /^\d{1,2}$/.test(text) ? Number(text) : undefined,
};

const lifetime = {
  suitsStrong: true,
  show: exactIn(timeUnits),
  parse: (/** @type {string} */ text) => amountOf(text, timeUnits)?.toString().concat('ms'),
};

/** @type {Record<string, Setting>} */
const settings = {
  r: { ...quorum, label: 'R', hint: '2 or local', harm: 'Before you lower R, raise W and repair. Otherwise reads may miss writes.' },
  w: { ...quorum, label: 'W', hint: '2, local or each' },
  lastWriteWins: {
    label: 'Last write wins', hint: 'yes or no', choices: ['', 'yes', 'no'],
    show: value => value ? 'yes' : 'no',
    parse: text => text === 'yes',
  },
  defaultTtl: { ...lifetime, label: 'Default expiry', hint: '30m or 7d', harm: 'Later writes without a lifetime get this expiry.' },
  evictAboveBytes: {
    label: 'Evict above', hint: '500MB or 2GiB', harm: 'Above this size the bucket deletes its least recently used keys, from now on.',
    show: exactIn(sizeUnits),
    parse: text => amountOf(text, sizeUnits),
  },
  history: { ...lifetime, label: 'Keep changes for', hint: '24h or 7d', harm: 'A history ends the cursors that are older than it.' },
};

/**
 * @param {string} bucket
 * @returns {Promise<Record<string, string>>} The text of each setting that the bucket can have; empty if it is not set.
 */
async function readSettings(bucket) {
  const stored = (await call('GET', `buckets/${bucket}`)).settings ?? {};
  return Object.fromEntries(Object.entries(settings).filter(([, { suitsStrong }]) => suitsStrong || !bucket.startsWith('strong:'))
    .map(([name, { show }]) => [name, stored[name] == null ? '' : show(stored[name])]));
}

/** @type {(name: string, text: string) => Value | null} */
function valueOf(name, text) {
  const { label, hint, parse } = settings[name];
  const value = text === '' ? null : parse(text);
  if (value === undefined) throw new Error(`"${label}" must be empty, or a value such as ${hint}; found "${text}".`);
  return value;
}

/**
 * @param {string} bucket
 * @returns {Promise<string | true | undefined>} A sentence about the result; undefined if the user cancels.
 */
export async function editSettings(bucket) {
  const view = location.href;
  const seen = await readSettings(bucket);
  const typed = { ...seen };
  const changed = () => Object.keys(seen).filter(name => typed[name].trim() !== seen[name]);
  const content = () => [
    note("An empty setting leaves the choice to the nodes' own settings."),
    fields(Object.keys(seen).map(name => {
      const { label, hint, choices } = settings[name];
      return choices ? select(label, typed, name, choices) : input(label, typed, name, { placeholder: hint });
    })),
    changed().map(name => settings[name].harm && typed[name] !== '' && banner('warning', settings[name].harm)),
  ];

  async function action() {
    const names = changed();
    if (names.length === 0) return 'Nothing was changed.';
    const json = Object.fromEntries(names.map(name => [name, valueOf(name, typed[name].trim())]));
    const present = await readSettings(bucket);
    const overtaken = names.filter(name => present[name] !== seen[name]);
    for (const name of overtaken) seen[name] = present[name];
    const news = overtaken.map(name => `"${settings[name].label}" is ${present[name] || 'empty'}`).join(', and ');
    if (news) throw new Error(`Nothing was changed, because ${news} by now. Save again to replace that.`);
    const { unconfirmed } = await call('PATCH', `buckets/${bucket}/settings`, { json });
    return `The settings of ${bucket} were saved.${unconfirmed?.length ? ` They reach ${unconfirmed.join(', ')} later.` : ''}`;
  }

  return openDialog({ title: `Settings of ${bucket}`, content, verb: 'Save', view, hasEdits: () => changed().length > 0, action });
}
