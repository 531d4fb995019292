import { fromBase64, toBase64, toPercent } from '../core/bytes.js';
import { count } from '../core/format.js';
import { call, delay, request, subscribe } from '../core/http.js';
import { refresh } from '../core/state.js';
import { Items } from './items.js';
import { indented, parsePage } from './json.js';
import { Stream } from './stream.js';
import { decode, structuredType } from './types.js';

const writesMax = 10;
const rereadMillis = 500;
const unpagedBytesMax = 400;

// A large structured value comes without its data.
function described(value) {
  if (!value.data) return { ...value, type: 'document', text: '', isPaged: true, isCollection: true };
  const { type, text } = decode(value);
  const shown = ['JSON', 'document', 'text'].includes(type) && /^\s*[{[]/.test(text) ? indented(text) : text;
  const isCollection = ['set', 'list'].includes(type) || (type === 'document' && /^[{[]/.test(text));
  return { ...value, type, text, shown, isCollection, isPaged: isCollection && value.data.length > unpagedBytesMax };
}

/**
 * The key that is open in the explorer.
 * An edited draft keeps the context of the values that it started from, so a save never replaces a value that arrived later.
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
    Object.assign(this, { key, isStrong: bucket.startsWith('strong:') });
    this.bucket = bucket;
    this.query = `?key=${toPercent(key)}`;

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
    const { base, type, text, ttl } = this.draft ?? {};
    return base !== undefined && (ttl !== '' || type !== base.type || text !== base.text);
  }

  /** Starts a draft from the chosen value. Without a choice it may become a merge, so it lives as long as the longest-lived value. */
  edit(chosen) {
    const base = chosen ?? this.values[0] ?? { type: 'text', text: '' };
    const expiries = (chosen ? [chosen] : this.values).map(value => value.expiresAt);
    const expiresAt = expiries.every(Boolean) ? expiries.sort((one, other) => Date.parse(other) - Date.parse(one))[0] : undefined;
    this.draft = { type: base.type, text: base.text, ttl: '', expiresAt, base, context: this.context, isChosen: Boolean(chosen) };
  }

  async read() {
    const number = ++this.#reads;
    const found = { failure: undefined };
    try {
      // The replicas come first, because reading the value repairs them.
      found.placement = await this.#readPlacement();
      const { context, siblings } = await this.#readValues();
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
    if (!found.failure) this.#renewDraft();
    refresh();
  }

  /** Resolves to the number of values that the key has afterwards. */
  async write(method, { context, ttl, headers, body }) {
    const path = `${this.target}${ttl ? `&ttl=${encodeURIComponent(ttl)}` : ''}`;
    const response = await request(method, path, { body, headers: { ...headers, ...context && { 'X-AkkaKv-Context': context } } });
    await response.arrayBuffer();
    return Number(response.headers.get('X-AkkaKv-Siblings'));
  }

  /** Runs operations, each as JSON, and resolves to their results as one JSON array. */
  async update(operations, context) {
    const headers = { 'Content-Type': 'application/json', ...context && { 'X-AkkaKv-Context': context } };
    try {
      return await (await request('POST', this.target, { body: `[${operations}]`, headers })).text();
    } finally {
      await this.read();
    }
  }

  /** The operation that keeps the bucket's default lifetime from a value that has no expiry now; none if it has one. */
  async keepingExpiry() {
    const whole = await this.partAt('');
    if (!whole) throw new Error('The key has been deleted, or has expired. Nothing was changed.');
    return whole.siblings.some(value => value.expiresAt) ? [] : ['{"op":"expire","path":"","ttl":null}'];
  }

  /** The kind and the count of the part at a path, or its value as JSON; undefined if there is none. */
  async partAt(path) {
    try {
      const part = parsePage(await (await request('GET', `${this.target}&limit=0${path && `&path=${encodeURIComponent(path)}`}`)).text());
      return path && part.kind === 'absent' ? undefined : part;
    } catch (error) {
      if (error.status === 404) return undefined;
      throw error;
    }
  }

  /** Describes the collection that is at a path now; undefined for anything else. */
  async sizeAt(path) {
    const part = this.values.length === 1 && this.values[0].isCollection && !this.isStream && await this.partAt(path);
    return part?.count > 0 ? `a ${part.kind.replace('-', ' ')} of ${count(part.count, 'item')}` : undefined;
  }

  // An edit stays valid while the key has the value from which it started, as after a change of the expiry.
  #renewDraft() {
    const { draft, context, values: [only, other] } = this;
    if (!this.hasEdits && !draft?.isChosen) this.edit();
    else if (only?.data && !other && only.type === draft.base.type && only.text === draft.base.text)
      Object.assign(draft, { context, base: only, expiresAt: only.expiresAt });
  }

  async #readPlacement() {
    if (!this.isStrong) return call('GET', `cluster/replicas/${this.bucket}${this.query}`);
    const { partition, owners } = await call('GET', `kv/${this.bucket}//placement${this.query}`);
    return { partition, replicas: owners.map(owner => ({ node: owner.name, state: owner.reachable ? 'reachable' : 'unreachable' })) };
  }

  // A batch reports an absent key without an error status, but refuses large values.
  async #readValues() {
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
