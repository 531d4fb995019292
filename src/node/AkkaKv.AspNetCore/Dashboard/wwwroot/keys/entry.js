import { fromBase64, keyText, toBase64, toPercent } from '../core/bytes.js';
import { count } from '../core/format.js';
import { call, delay, request, subscribe } from '../core/http.js';
import { refresh } from '../core/state.js';
import { Items } from './items.js';
import { indented, parsePage } from './json.js';
import { Stream, streamSize } from './stream.js';
import { decode } from './types.js';
import { areSame } from './write.js';

const writesMax = 10;
const rereadMillis = 500;
const unpagedBytesMax = 400;

/** Describes a part that is a collection with items; undefined for any other. */
export const sizeOf = part => part.count > 0 ? `a ${part.kind.replace('-', ' ')} of ${count(part.count, 'item')}` : undefined;

// A large structured value comes without its data.
function described(value) {
  if (!value.data) return { ...value, type: 'document', text: '', isPaged: true, isCollection: true };
  const { type, text, original } = decode(value);
  const shown = ['JSON', 'document', 'text'].includes(type) && /^\s*[{[]/.test(text) ? indented(text) : text;
  const isCollection = ['set', 'list'].includes(type) || (type === 'document' && /^[{[]/.test(text));
  return { ...value, type, text, original, shown, isCollection, isPaged: isCollection && value.data.length > unpagedBytesMax };
}

/**
 * The key that is open in the explorer.
 * An edited draft keeps the values that it started from as `seen`, so a save never replaces a value that arrived later.
 */
export class Entry {
  writes = [];
  firstValue = 0;
  operation = { op: 'increment', path: '', argument: '', ttl: '' };
  #reads = 0;
  #stopWatch;
  #isStale = false;
  #isRereading = false;

  constructor({ bucket, key }) {
    this.key = key;
    this.isStrong = bucket.startsWith('strong:');
    this.bucket = bucket;
    this.query = `?key=${toPercent(key)}`;
    this.subject = `The key ${keyText(key)} in ${bucket}`;

    // In these buckets a write without a context replaces the value, instead of making a sibling.
    this.isOrdered = this.isStrong || /^(db(\d|1[0-5])|memcached)$/.test(bucket);
  }

  get isWatched() {
    return this.#stopWatch !== undefined;
  }

  set isWatched(isWanted) {
    this.#stopWatch?.();
    this.watchState = 'Connecting…';
    const onFailure = error => {
      this.watchState = error.message;
      refresh();
    };
    const path = `watch/${this.bucket}${this.query}&wait=4s`;
    this.#stopWatch = isWanted ? subscribe(path, (event, isFirst) => this.#receive(event, isFirst), onFailure) : undefined;
  }

  get target() {
    return `kv/${this.bucket}${this.query}`;
  }

  get hasEdits() {
    return this.hasEditedValue || Boolean(this.draft?.ttl);
  }

  get hasEditedValue() {
    const { base, type, text } = this.draft ?? {};
    return base !== undefined && (type !== base.type || text !== base.text);
  }

  get isDraftOutdated() {
    return !areSame(this.draft.seen, this.values);
  }

  /** Starts a draft from the chosen value. Without a choice it may become a merge of all values. */
  edit(chosen) {
    const base = chosen ?? this.values[0] ?? { type: 'text', text: '' };
    this.draft = { type: base.type, text: base.text, ttl: '', base, seen: this.values, isChosen: Boolean(chosen) };
  }

  /** A draft follows the key until the user edits or chooses a value. */
  renewDraft() {
    const { ttl = '', isChosen } = this.draft ?? {};
    if (this.hasEditedValue || isChosen) return;
    this.edit();
    this.draft.ttl = ttl;
  }

  async read() {
    const number = ++this.#reads;
    const found = { failure: undefined };
    try {
      // The replicas come first, because reading the value repairs them.
      found.placement = await this.#readPlacement();
      const { context, siblings } = await this.readValues();
      const values = siblings.map(described);
      const map = values.find(value => value.type === 'document' && (!value.data || value.text.startsWith('{"$stream":')));
      const isStream = map !== undefined && await Stream.isAt(this.target);
      if (isStream) Object.assign(map, { type: 'stream', isPaged: true });
      Object.assign(found, { context, values, isStream });
    } catch (error) {
      found.failure = error.message;
    }
    if (number !== this.#reads) return;
    Object.assign(this, found);
    const Pages = this.isStream ? Stream : Items;
    if (!this.values?.some(value => value.isCollection)) this.items = undefined;
    else if (this.items instanceof Pages) this.items.read();
    else this.items = new Pages(this);
    if (!found.failure) this.renewDraft();
    refresh();
  }

  /**
   * A page of the part at a path, or its value as JSON. It also has the context and the siblings of the key.
   * @param {string} path
   * @param {Record<string, string | number | undefined>} query
   */
  async readPart(path, query = { limit: 0 }) {
    const parts = Object.entries({ path: path || undefined, ...query })
      .map(([name, text]) => text === undefined ? '' : `&${name}=${encodeURIComponent(text)}`);
    const response = await request('GET', this.target + parts.join('')).catch(error => {
      throw error.status === 404 ? new Error('The key has been deleted, or has expired.') : error;
    });
    const page = { ...parsePage(await response.text()), context: response.headers.get('X-AkkaKv-Context') ?? undefined };
    for (const item of page.items) item.origin = { context: page.context, count: page.count };
    return page;
  }

  /** Describes the collection that is at a path now; undefined for anything else. */
  async sizeAt(path) {
    if (this.values.length !== 1 || !this.values[0].isCollection) return undefined;
    return this.isStream ? `a stream of ${await streamSize(this.target)}` : sizeOf(await this.readPart(path));
  }

  async #readPlacement() {
    if (!this.isStrong) return call('GET', `cluster/replicas/${this.bucket}${this.query}`);
    const { partition, owners } = await call('GET', `kv/${this.bucket}//placement${this.query}`);
    return { partition, replicas: owners.map(owner => ({ node: owner.name, state: owner.reachable ? 'reachable' : 'unreachable' })) };
  }

  // A batch reports an absent key without an error status, but refuses large values.
  async readValues() {
    const withData = ({ valueBase64, ...rest }) => ({ ...rest, data: valueBase64 === undefined ? undefined : fromBase64(valueBase64) });
    const [result] = await call('POST', 'batch/get', { json: [{ bucket: this.bucket, keyBase64: toBase64(this.key) }] });
    if (!result.error) return { context: result.context, siblings: result.siblings.map(withData) };
    if (!result.error.type.endsWith('-too-large')) throw new Error(result.error.detail);
    const response = await request('GET', `kv/${this.bucket}${this.query}&limit=0&values=true`);
    return { context: response.headers.get('X-AkkaKv-Context') ?? undefined, siblings: (await response.json()).siblings.map(withData) };
  }

  // A hot key has more events than the page can draw, so they share their reads.
  async #receive(event, isFirst) {
    if (event.kind === 'progress') {
      this.watchState = event.missingNodes?.length ? `Watching. Writes through ${event.missingNodes.join(', ')} come later.` : 'Watching.';
      if (!isFirst) return;
    } else {
      this.writes = [{ ...event, at: Date.now() }, ...this.writes].slice(0, writesMax);
    }
    this.#isStale = true;
    if (this.#isRereading) return;
    this.#isRereading = true;
    while (this.#isStale && this.isWatched) {
      this.#isStale = false;
      await this.read();
      await delay(rereadMillis);
    }
    this.#isRereading = false;
  }
}
