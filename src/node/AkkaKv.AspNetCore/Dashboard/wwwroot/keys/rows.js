// Adds, edits and removes one row of a collection.
import { exactText, visible } from '../core/bytes.js';
import { count } from '../core/format.js';
import { input, select, textarea } from '../parts/controls.js';
import { openDialog } from '../parts/dialog.js';
import { checked, checkedJson, isEditable, withLineEndsOf, withoutReturns } from './types.js';
import { keepingExpiry, operation, Outdated, write } from './write.js';

/**
 * @typedef {import('./entry.js').Entry} Entry
 * @typedef {import('./write.js').Plan} Plan
 * @typedef {{ context?: string, count: number }} Origin The read that has shown a row, and the size of its collection then.
 * @typedef {{ rank: number, name?: string, value?: string, expiresAt?: string, omitted?: boolean, origin: Origin }} Item
 * @typedef {import('./write.js').Read & Origin & { kind: string, items?: Item[] }} Read
 * @typedef {{ name: string, position: string, format: string, text: string }} Draft
 * @typedef {{ item?: Item, origin: Origin }} Seen What the user knows. A refusal tells the user more, and so updates it.
 */

/** @type {Record<string, string | undefined>} */
export const nouns = { map: 'field', list: 'element', set: 'member', 'sorted-set': 'member' };

/** @param {string} name */
export const stepOf = name => `/${name.replaceAll('~', '~0').replaceAll('/', '~1')}`;

/** @param {string} name */
const fieldName = name => JSON.stringify(/^\$+(conflict|counter|set|flag|expires|value)$/.test(name) ? `$${name}` : name);

/** @param {string} text */
const shortened = text => text.replace(/(?<=^.{60}).+/su, '…');

/** @param {Item} item */
const isScalar = ({ value }) => value !== undefined && !/^[{[]/.test(value);

/** @param {string} text */
function scoreOf(text) {
  const score = checked(text, /^(-?(0|[1-9]\d*)(\.\d+)?([eE][+-]?\d+)?|-?inf)$/, 'a number such as 1.5, inf or -inf');
  if (Math.abs(Number(score)) === Infinity) throw new Error('The score is too large for a number. Write inf or -inf.');
  return score.endsWith('inf') ? JSON.stringify(score) : score;
}

/** The changes of the rows of one collection. Each resolves to a sentence about its result, or to undefined if the user cancels. */
export class Rows {
  #entry;
  #kind;
  #path;
  #rowsPath;
  #noun;
  #isInElement;

  /**
   * @param {Entry} entry
   * @param {string} kind
   * @param {{ path: string, isInElement: boolean }} place A path through an element leads elsewhere once its list has changed.
   */
  constructor(entry, kind, { path, isInElement }) {
    this.#entry = entry;
    this.#kind = kind;
    this.#path = path;
    this.#rowsPath = kind === 'sorted-set' ? `${path}/$sorted` : path;
    this.#noun = nouns[kind];
    this.#isInElement = isInElement;
  }

  /** @param {Origin} origin */
  add(origin) {
    const seen = { origin };
    const draft = { name: '', position: '', format: 'text', text: '' };
    const content = () => [
      this.#kind === 'list' ? input('Before position', draft, 'position', { type: 'number', min: 0, placeholder: 'at the end' })
        : this.#kind !== 'set' && input('Name', draft, 'name'),
      this.#inputs(draft),
    ];
    const action = () => this.#add(seen, draft, this.#jsonOf(draft));
    const hasEdits = () => draft.name !== '' || draft.text !== '';
    return openDialog({ title: `New ${this.#noun}`, subject: this.#subject, content, verb: 'Add', hasEdits, action });
  }

  /** @param {Item} item */
  edit(item) {
    /** @type {Seen} */
    const seen = { item, origin: item.origin };
    const json = item.value ?? JSON.stringify(item.name);
    const text = json.startsWith('"') ? JSON.parse(json) : undefined;
    const first = text !== undefined && isEditable(text) ? { format: 'text', text: withoutReturns(text) } : { format: 'JSON', text: json };
    const draft = { name: item.name ?? '', position: '', ...first };
    const hasEdits = () => draft.text !== first.text || draft.format !== first.format;
    const action = async () => {
      if (!hasEdits()) return 'Nothing was changed.';
      const edited = this.#jsonOf({ ...draft, text: withLineEndsOf(text ?? '', draft.text) });
      return seen.item ? this.#replace(seen, seen.item, edited) : this.#add(seen, draft, edited);
    };
    const content = () => this.#inputs(draft);
    return openDialog({ title: `Edit ${this.nameOf(item)}`, subject: this.#subject, content, verb: 'Save the row', hasEdits, action });
  }

  /** @param {Item} item */
  async remove(item) {
    const view = location.href;
    /** @type {Seen} */
    const seen = { item, origin: item.origin };
    const size = this.#kind !== 'set' && !isScalar(item) && await this.#entry.sizeAt(this.#pathOf(item));
    const content = () => `This removes the ${this.#noun}${size && seen.item === item ? `, which is ${size}` : ''}. It cannot be undone.`;
    const action = async () => seen.item ? this.#remove(seen, seen.item) : `Nothing was changed, because the ${this.#noun} is gone.`;
    return openDialog({ title: `Remove ${this.nameOf(item)}`, subject: this.#subject, content, verb: 'Remove the row', view, action });
  }

  /** @param {Item} item */
  nameOf({ name, rank }) {
    return name === undefined ? `element ${rank}` : shortened(exactText(name));
  }

  get #subject() {
    return `${this.#entry.subject}${this.#path && `, at ${visible(this.#path)}`}`;
  }

  /** @param {Draft} draft */
  #inputs(draft) {
    return this.#kind === 'sorted-set'
      ? input('Score', draft, 'text', { required: true })
      : [textarea(this.#kind === 'set' ? 'Member' : 'Content', draft, 'text'), select('Format', draft, 'format', ['text', 'JSON'])];
  }

  /** @param {Draft} draft */
  #jsonOf({ format, text }) {
    if (this.#kind === 'sorted-set') return scoreOf(text);
    if (format === 'text') return JSON.stringify(text);
    return this.#kind === 'set' ? checked(checkedJson(text), /^"/, 'a JSON string') : checkedJson(text);
  }

  /** @param {Item} item */
  #pathOf({ name, rank }) {
    return this.#rowsPath + stepOf(name ?? `${rank}`);
  }

  /**
   * @param {Seen} seen
   * @param {Draft} draft
   * @param {string} json
   */
  async #add(seen, { name, position }, json) {
    await this.#write(seen, async () => {
      if (this.#kind === 'list') {
        if (position === '') return { operations: [operation('push', this.#path, { values: `[${json}]` })], merging: 'any' };
        if (Number(position) > seen.origin.count) throw new Error(`The list has only ${count(seen.origin.count, 'element')}.`);
        return { ...this.#splice(seen, `${Number(position)},0,${json}`), merging: 'read' };
      }
      await this.#requireAbsent(this.#kind === 'set' ? JSON.parse(json) : name);
      return this.#kind === 'set'
        ? { operations: [operation('include', this.#path, { values: `[${json}]` })], merging: 'any' }
        : { operations: [operation('assign', this.#rowsPath, { value: `{${fieldName(name)}:${json}}` })], merging: 'read' };
    });
    return `The ${this.#noun} was added.`;
  }

  /**
   * @param {Seen} seen
   * @param {Item} item
   * @param {string} json
   */
  async #replace(seen, item, json) {
    await this.#write(seen, async read => {
      if (this.#kind === 'set') {
        await this.#requireAbsent(JSON.parse(json));
        return { operations: [this.#exclusionOf(item), operation('include', this.#path, { values: `[${json}]` })], merging: 'read' };
      }
      const path = this.#pathOf(item);
      const expiry = keepingExpiry(path, read.items?.[0] ?? {});
      const { operations, context } = this.#kind === 'list' ? this.#splice(seen, `${item.rank},1,${json}`)
        : { operations: [...this.#testOf(item), operation('replace', path, { value: json })], context: undefined };
      return { operations: [...operations, ...expiry], context, merging: expiry.length > 0 ? undefined : 'read' };
    });
    return `The ${this.#noun} was saved.`;
  }

  /**
   * @param {Seen} seen
   * @param {Item} item
   */
  async #remove(seen, item) {
    await this.#write(seen, async () => {
      if (this.#kind === 'list') return { ...this.#splice(seen, `${item.rank},1`), merging: 'read' };
      if (this.#kind === 'set') return { operations: [this.#exclusionOf(item)], merging: 'read' };
      return { operations: [...this.#testOf(item), operation('remove', this.#pathOf(item))], merging: item.omitted ? undefined : 'read' };
    });
    return `The ${this.#noun} was removed.`;
  }

  /**
   * Equal elements differ only by their positions. With the context of the page's read, the store counts as the page did.
   * @param {Seen} seen
   * @param {string} range
   */
  #splice({ origin }, range) {
    const operations = [operation('splice', this.#path, { length: `${origin.count}`, ranges: `[[${range}]]` })];
    return { operations, context: origin.context };
  }

  /** @param {Item} item */
  #testOf(item) {
    return item.value === undefined ? [] : [operation('test', this.#pathOf(item), { value: item.value })];
  }

  /** @param {Item} item */
  #exclusionOf({ name }) {
    return operation('exclude', this.#path, { values: JSON.stringify([name]) });
  }

  /** @param {string} name */
  async #requireAbsent(name) {
    if ((await this.#entry.readPart(this.#path, { member: name })).items?.length)
      throw new Error(`The ${this.#noun} ${exactText(name)} exists already. Nothing was changed.`);
  }

  /**
   * @param {Item} [item]
   * @returns {Promise<Read>} The collection with the row that now has this item's name or position.
   */
  async #read(item) {
    const query = !item ? { limit: 0 } : item.name === undefined ? { start: item.rank, limit: 1 } : { member: item.name };
    const read = await this.#entry.readPart(this.#path, query);
    if (read.kind !== this.#kind) throw new Error('Another client has removed or replaced this collection. Nothing was changed.');
    return read;
  }

  /**
   * @param {Seen} seen
   * @param {Read} read
   */
  #isAsSeen({ item, origin }, { context, items: [present] = [] }) {
    if (context === origin.context) return !item || present !== undefined;
    if (this.#isInElement || item?.omitted) return false;
    if (!item) return true;
    return this.#kind === 'list' ? isScalar(item) && !item.expiresAt : present !== undefined && present.value === item.value;
  }

  /**
   * @param {Seen} seen
   * @param {(read: Read) => Promise<Omit<Plan, 'read'>>} planOf
   */
  async #write(seen, planOf) {
    try {
      await write(this.#entry, async () => {
        const read = await this.#read(seen.item);
        if (!this.#isAsSeen(seen, read)) throw new Outdated();
        const plan = { read, ...await planOf(read) };
        return this.#isInElement ? { ...plan, merging: undefined } : plan;
      });
    } catch (error) {
      if (!(error instanceof Outdated)) throw error;
      const { item } = seen;
      const read = await this.#read(item);
      const present = read.items?.[0];
      Object.assign(seen, { item: present, origin: read });
      const state = !present ? 'is gone' : present.value === undefined ? 'may be another one' : `is ${shortened(visible(present.value))}`;
      const news = item ? `The ${this.#noun} ${item.name === undefined ? `at ${item.rank} ` : ''}${state} now.` : 'Rows may have moved.';
      throw new Error(`Nothing was changed, because another client has written to the key. ${news} Submit again if you still mean it.`,
        { cause: error });
    }
  }
}
