// Adds, edits and removes one row of a collection. Each change names the value that the user saw, so it never hits another one.
import { exactText } from '../core/bytes.js';
import { input, select, textarea } from '../parts/controls.js';
import { openDialog } from '../parts/dialog.js';
import { checked, checkedJson, isEditable } from './types.js';

/**
 * @typedef {import('./entry.js').Entry} Entry
 * @typedef {{ rank: number, name?: string, value?: string, expiresAt?: string, omitted?: boolean }} Item
 * @typedef {{ name: string, position: string, format: string, text: string }} Draft
 */

/** @type {Record<string, string | undefined>} */
export const nouns = { map: 'field', list: 'element', set: 'member', 'sorted-set': 'member' };

/** @param {string} name */
export const stepOf = name => `/${name.replaceAll('~', '~0').replaceAll('/', '~1')}`;

/**
 * An operation of an update as JSON.
 * @param {string} op
 * @param {string} path
 * @param {Record<string, string>} [members] Each value is JSON.
 */
export const operation = (op, path, members = {}) =>
  `{"op":"${op}","path":${JSON.stringify(path)}${Object.entries(members).map(([name, json]) => `,"${name}":${json}`).join('')}}`;

/** @param {string} name */
const fieldName = name => JSON.stringify(/^\$+(conflict|counter|set|flag|expires|value)$/.test(name) ? `$${name}` : name);

/** @param {string} text */
function scoreOf(text) {
  const score = checked(text, /^(-?(0|[1-9]\d*)(\.\d+)?([eE][+-]?\d+)?|-?inf)$/, 'a number such as 1.5, inf or -inf');
  return score.endsWith('inf') ? JSON.stringify(score) : score;
}

/** The changes of the rows of one collection. Each resolves to a sentence about its result, or to undefined if the user cancels. */
export class Rows {
  #entry;
  #kind;
  #path;
  #noun;
  #has;

  /**
   * @param {Entry} entry
   * @param {string} kind
   * @param {string} path
   * @param {(name: string) => Promise<boolean>} has Whether the collection has this name now.
   */
  constructor(entry, kind, path, has) {
    this.#entry = entry;
    this.#kind = kind;
    this.#path = kind === 'sorted-set' ? `${path}/$sorted` : path;
    this.#noun = nouns[kind];
    this.#has = has;
  }

  add() {
    const draft = { name: '', position: '', format: 'text', text: '' };
    const content = () => [
      this.#kind === 'list' ? input('Before position', draft, 'position', { type: 'number', min: 0, placeholder: 'at the end' })
        : this.#kind !== 'set' && input('Name', draft, 'name'),
      this.#inputs(draft),
    ];
    return openDialog({ title: `New ${this.#noun}`, content, verb: 'Add', action: () => this.#add(draft) });
  }

  /** @param {Item} item */
  edit(item) {
    const json = item.value ?? JSON.stringify(item.name);
    const text = json.startsWith('"') ? JSON.parse(json) : undefined;
    const first = text !== undefined && isEditable(text) ? { format: 'text', text } : { format: 'JSON', text: json };
    const draft = { name: '', position: '', ...first };
    const action = async () => draft.text === first.text && draft.format === first.format
      ? 'Nothing was changed.'
      : this.#replace(item, this.#jsonOf(draft));
    return openDialog({ title: `Edit ${this.nameOf(item)}`, content: () => this.#inputs(draft), verb: 'Save the row', action });
  }

  /**
   * @param {Item} item
   * @param {{ count: number, context?: string }} page The read that has shown it.
   */
  async remove(item, page) {
    const size = this.#kind !== 'set' && /^[{[]|^$/.test(item.value ?? '') && await this.#entry.sizeAt(this.#pathOf(item));
    const content = () => `This removes the ${this.#noun}${size ? `, which is ${size}` : ''}. It cannot be undone.`;
    return openDialog({ title: `Remove ${this.nameOf(item)}`, content, verb: 'Remove the row', action: () => this.#remove(item, page) });
  }

  /** @param {Item} item */
  nameOf({ name, rank }) {
    return name === undefined ? `element ${rank}` : exactText(name).replace(/(?<=^.{60}).+/su, '…');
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
    return this.#path + stepOf(name ?? `${rank}`);
  }

  /** @param {Draft} draft */
  async #add(draft) {
    const json = this.#jsonOf(draft);
    if (this.#kind === 'list') {
      await this.#run([operation('add', `${this.#path}/${draft.position === '' ? '-' : Number(draft.position)}`, { value: json })]);
    } else {
      await this.#requireAbsent(this.#kind === 'set' ? JSON.parse(json) : draft.name);
      await this.#run([this.#kind === 'set'
        ? operation('include', this.#path, { values: `[${json}]` })
        : operation('assign', this.#path, { value: `{${fieldName(draft.name)}:${json}}` })]);
    }
    return `The ${this.#noun} was added.`;
  }

  /**
   * @param {Item} item
   * @param {string} json
   */
  async #replace(item, json) {
    const path = this.#pathOf(item);
    if (this.#kind === 'set') {
      await this.#requireAbsent(JSON.parse(json));
      if (!await this.#has(item.name ?? '')) throw new Error('Another client has removed this member. Nothing was changed.');
      await this.#run([this.#exclusionOf(item), operation('include', this.#path, { values: `[${json}]` })]);
    } else {
      const expiry = item.expiresAt ? [operation('expire', path, { at: JSON.stringify(item.expiresAt) })] : [];
      await this.#run([this.#testOf(item), operation('replace', path, { value: json }), ...expiry]);
    }
    return `The ${this.#noun} was saved.`;
  }

  /**
   * @param {Item} item
   * @param {{ count: number, context?: string }} page
   */
  async #remove(item, { count: length, context }) {
    if (this.#kind === 'set') {
      if ((await this.#run([this.#exclusionOf(item)])).startsWith('[0')) return 'Nothing was changed, because the member was gone already.';
    } else if (!item.omitted) {
      await this.#run([this.#testOf(item), operation('remove', this.#pathOf(item))]);
    } else {
      // The page does not have so large a value, so the context of its read names it.
      await this.#run([this.#kind === 'list'
        ? operation('splice', this.#path, { length: `${length}`, ranges: `[[${item.rank},1]]` })
        : operation('remove', this.#pathOf(item))], context);
    }
    return `The ${this.#noun} was removed.`;
  }

  /** @param {Item} item */
  #testOf(item) {
    return operation('test', this.#pathOf(item), { value: item.value ?? 'null' });
  }

  /** @param {Item} item */
  #exclusionOf({ name }) {
    return operation('exclude', this.#path, { values: JSON.stringify([name]) });
  }

  /** @param {string} name */
  async #requireAbsent(name) {
    if (await this.#has(name)) throw new Error(`The ${this.#noun} ${exactText(name)} exists already. Nothing was changed.`);
  }

  /**
   * @param {string[]} operations
   * @param {string} [context]
   * @returns {Promise<string>}
   */
  async #run(operations, context) {
    return this.#entry.update([...operations, ...await this.#entry.keepingExpiry()], context).catch(error => {
      const isOutdated = (error.status === 409 || error.status === 412) && (context || operations[0].startsWith('{"op":"test"'));
      throw isOutdated ? new Error(`The row may have changed since the page read it. ${error.message}`) : error;
    });
  }
}
