import { fromBase64, toBase64, toPercent } from '../core/bytes.js';
import { call, delay, request, subscribe } from '../core/http.js';
import { refresh } from '../core/state.js';
import { Items } from './items.js';
import { indented } from './json.js';
import { Stream } from './stream.js';
import { decode, structuredType } from './types.js';

const writesMax = 10;
const rereadMillis = 500;
const unpagedBytesMax = 400;

// A large structured value comes without its data.
function described(value) {
  if (!value.data) return { ...value, type: 'document', text: '', isPaged: true };
  const { type, text } = decode(value);
  const shown = ['JSON', 'document', 'text'].includes(type) && /^\s*[{[]/.test(text) ? indented(text) : text;
  return { ...value, type, text, shown, isPaged: value.contentType === structuredType && value.data.length > unpagedBytesMax };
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
    Object.assign(this, { bucket, key, isStrong: bucket.startsWith('strong:'), query: `?key=${toPercent(key)}` });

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

  /** Starts a draft from the chosen value. Without a choice it may become a merge, so it lives as long as the longest-lived value. */
  edit(chosen) {
    const base = chosen ?? this.values[0] ?? { type: 'text', text: '' };
    const expiries = (chosen ? [chosen] : this.values).map(value => value.expiresAt);
    const expiresAt = expiries.every(Boolean) ? expiries.sort((one, other) => Date.parse(other) - Date.parse(one))[0] : undefined;
    this.draft = { type: base.type, text: base.text, ttl: '', expiresAt, base, context: this.context, isChosen: Boolean(chosen) };
  }

  /** `isDraftSpent` replaces even an edited draft. */
  async read(isDraftSpent) {
    const number = ++this.#reads;
    if (isDraftSpent) this.draft.isSpent = true;
    const found = { failure: undefined };
    const target = `kv/${this.bucket}${this.query}`;
    try {
      // The replicas come first, because reading the value repairs them.
      found.placement = await this.#readPlacement();
      const { context, siblings } = await this.#readValues();
      const values = siblings.map(described);
      const map = values.find(value => value.type === 'document' && (!value.data || value.text.startsWith('{"$stream":')));
      const isStream = map !== undefined && await Stream.isAt(target);
      if (isStream) Object.assign(map, { type: 'stream', isPaged: true });
      Object.assign(found, { context, values, isStream });
    } catch (error) {
      found.failure = error.message;
    }
    if (number !== this.#reads) return;
    Object.assign(this, found);
    const Pages = this.isStream ? Stream : Items;
    if (!this.values?.some(value => value.isPaged)) this.items = undefined;
    else if (this.items instanceof Pages) this.items.read();
    else this.items = new Pages(target);
    if (!found.failure && !this.#keepsDraft()) this.edit();
    refresh();
  }

  async write(method, { context, ttl, headers, body }) {
    const path = `kv/${this.bucket}${this.query}${ttl ? `&ttl=${encodeURIComponent(ttl)}` : ''}`;
    const response = await request(method, path, { body, headers: { ...headers, ...context && { 'X-AkkaKv-Context': context } } });
    await response.arrayBuffer();
    await this.read(method !== 'POST');
  }

  #keepsDraft() {
    const { base, type, text, ttl, isChosen, isSpent } = this.draft ?? { isSpent: true };
    return !isSpent && (isChosen || ttl !== '' || type !== base.type || text !== base.text);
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
