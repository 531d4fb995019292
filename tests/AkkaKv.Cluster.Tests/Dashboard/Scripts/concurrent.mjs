// The page writes only what the user has changed, beside another client. Each case compares the page with the store.
import assert from 'node:assert/strict';
import { act, card, choose, confirm, jump, named, open, page, press, runCases, see, type } from './browser.mjs';
import { Node } from './nodes.mjs';
import { redis, redisPort, strings } from './redis.mjs';

const node = new Node(1);
const structured = 'application/vnd.akkakv.structured+json';
const buckets = ['plain', 'lww', 'strong:b', 'db1'];
const dialog = () => page.locator('dialog');
const stored = async path => (await node.fetch('GET', `/kv${path}`)).text;
const expiryOf = async path => (await node.send('GET', `/kv${path}`)).headers.get('X-AkkaKv-Expires');
const update = (path, ...operations) => node.json('POST', `/kv${path}`, operations);
const replace = (path, text) => node.send('PUT', `/kv${path}${path.startsWith('/plain') ? '?lww=true' : ''}`, text);
const fieldExpiry = key => redis(`hpexpiretime ${key} fields 1 name`);

async function show(path, text = /Replicas/) {
  await jump('Keys', path);
  await see(text);
}

/** Lets another client write between the page's last read and each of its next writes. */
const beforeWrites = (times, other) => page.route(/\/kv\//, async route => {
  if (route.request().method() !== 'GET' && times-- > 0) await other();
  await route.continue();
});

async function refuse(verb, text) {
  await press(verb);
  await see(text, dialog());
}

async function setUp() {
  node.start([`--node=${node.name}`, node.member, '--Cluster:N=1', '--Cluster:R=1', '--Cluster:W=1', `--Node:RedisListen=127.0.0.1:${redisPort}`]);
  await node.waitFor('/ready');
  await node.json('PUT', '/buckets/lww/settings', { lastWriteWins: true });
  await open(node);
}

await runCases(setUp, {
  async 'A save keeps the expiry that another client has set, even just before the write'() {
    for (const path of buckets.map(bucket => `/${bucket}/session`)) {
      await node.send('PUT', `/kv${path}?ttl=1h`, 'old');
      await show(path);
      await type('Value', 'mine');
      await update(path, { op: 'expire', path: '', ttl: null });
      let theirs;
      await beforeWrites(1, async () => {
        await update(path, { op: 'expire', path: '', ttl: '9h' });
        theirs = await expiryOf(path);
      });
      await act('Save', /^Saved\.$/);
      assert.deepEqual([await stored(path), await expiryOf(path)], ['mine', theirs], path);
      await see(/expires .* mine/, card('Values'));
    }
    return /412/;
  },

  async 'A row keeps the expiries that another client has given to it and to its key'() {
    await redis('hset ann name old', 'hexpire ann 900 fields 1 name');
    await show('/db0/ann', /Edit Remove/);
    await press('Edit name');
    await type('Content', 'mine');
    await redis('hexpire ann 5000 fields 1 name');
    const theirs = await fieldExpiry('ann');
    await beforeWrites(1, () => redis('pexpireat ann 4000000000000'));
    await act('Save the row', /was saved/);
    assert.deepEqual([await strings('hget ann name'), await fieldExpiry('ann')], [['mine'], theirs]);
    assert.equal(await redis('pexpiretime ann'), ':4000000000000\r\n');
    return /412/;
  },

  async 'An expiry is not set on a value that the user has not seen'() {
    await replace('/plain/brief', 'old');
    await show('/plain/brief');
    await replace('/plain/brief', 'theirs');
    await type('Expire in', '1h');
    await act('Set expiry', /Nothing was changed, because another client/);
    assert.equal(await expiryOf('/plain/brief'), null);
    await see(/theirs/, card('Values'));
    await act('Set expiry', /expires in 1h/);
    assert.notEqual(await expiryOf('/plain/brief'), null);
  },

  async 'A save and a delete leave a newer value in every kind of bucket'() {
    for (const path of buckets.map(bucket => `/${bucket}/note`)) {
      await replace(path, 'old');
      await show(path);
      await type('Value', 'mine');
      await beforeWrites(1, () => replace(path, 'theirs'));
      await act('Save', /Nothing was saved/);
      await see(/theirs.*has changed since you began/);
      assert.deepEqual([await stored(path), await named('textbox', 'Value').inputValue()], ['theirs', 'mine'], path);
      await act('Replace it with my edit', /^Saved\.$/);
      assert.equal(await stored(path), 'mine');

      await press('Delete');
      await type('Type note to confirm', 'note');
      await beforeWrites(1, () => replace(path, 'newest'));
      await refuse('Confirm', /Nothing was deleted/);
      assert.equal(await stored(path), 'newest');
      await press('Also delete what other clients have written', 'checkbox');
      await act('Confirm', /Deleted/);
      assert.equal((await node.fetch('GET', `/kv${path}`)).status, 404);
    }
    return /412/;
  },

  async 'A save as a conflict keeps the other value also where the last write wins'() {
    await replace('/lww/colour', 'red');
    await show('/lww/colour');
    await type('Value', 'blue');
    await act('Save as a conflict', /beside 1 other value/);
    assert.match(await stored('/lww/colour'), /^(?=.*red)(?=.*blue)/s);
  },

  async 'A question names its key, and ends with its view unless it has typed text'() {
    await redis('hset first name a', 'hset second name b');
    await show('/db0/first', /Edit Remove/);
    await show('/db0/second', /Edit Remove/);
    await press('Edit name');
    await type('Content', 'typed');
    await page.evaluate(() => history.back());
    await see(/The key second in db0.*Your text is not saved/, dialog());
    assert.match(page.url(), /second$/);
    await press('Cancel');
    await press('Remove name');
    await see(/The key second in db0/, dialog());
    await page.evaluate(() => history.back());
    await see(/db0 \/ first/);
    await dialog().waitFor({ state: 'detached' });
    assert.deepEqual([await strings('hget first name'), await strings('hget second name')], [['a'], ['b']]);
  },

  async 'An edit that would break the type of a value is refused'() {
    await redis('zadd board 1 ann 2 bob');
    await show('/db0/board');
    await type('Value', '{"$sorted":{"ann":"2,5","bob":2}}');
    await act('Save', /The score of "ann" must be a number/);
    await type('Value', '{"$sorted":{"ann":2.5},"bob":2}');
    await act('Save', /must have only "\$sorted"/);
    await type('Value', '{"$sorted":{"ann":2.5,"bob":"inf"}}');
    await act('Save', /^Saved\.$/);
    assert.deepEqual(await strings('zmscore board ann bob'), ['2.5', 'inf']);

    await node.send('PUT', '/kv/plain/tags', '{"$set":["a"]}', structured);
    await show('/plain/tags');
    await type('By', '1');
    await act('Apply', /"increment" needs a counter; found a set/);
    await type('Path', '/visits');
    await act('Apply', /Only a map can get a new field/);
    await type('Path', '');
    await choose('Operation', 'push');
    await act('Apply', /"push" needs a list; found a set/);
    assert.equal(await stored('/plain/tags'), '{"$set":["a"]}');
  },

  async 'Among equal elements the chosen one changes, or none'() {
    for (const path of buckets.map(bucket => `/${bucket}/jobs`)) {
      await update(path, { op: 'push', path: '', values: ['a', 'a', 'a', 'b'] });
      await show(path, /Edit Remove/);
      await press('Edit element 2');
      await type('Content', 'mine');
      await update(path, { op: 'push', path: '', values: ['a'], front: true });
      if (path.startsWith('/strong')) {
        await refuse('Save the row', /Nothing was changed.*The element at 2 is "a" now/);
        assert.equal(await stored(path), '["a","a","a","a","b"]');
        await press('Cancel');
      } else {
        await act('Save the row', /was saved/);
        assert.equal(await stored(path), '["a","a","a","mine","b"]', path);
        await see(/3 mine Edit/, card('Items'));
      }
    }
    return /412/;
  },

  async 'A row inside an element is not changed in the neighbour of that element'() {
    await node.send('PUT', '/kv/plain/people', '[{"name":"x","id":1},{"name":"x","id":2}]', structured);
    await show('/plain/people', /Edit Remove/);
    await press('Open 1');
    await press('Edit name');
    await type('Content', 'mine');
    await update('/plain/people', { op: 'push', path: '', values: [0], front: true });
    await refuse('Save the row', /Nothing was changed/);
    await press('Cancel');
    assert.doesNotMatch(await stored('/plain/people'), /mine/);
  },

  async 'A row of a key that never rests is saved beside the other writes'() {
    await redis('hset busy name old visits 0');
    await show('/db0/busy', /Edit Remove/);
    await press('Edit name');
    await type('Content', 'mine');
    let visits = 0;
    await beforeWrites(Infinity, () => redis(`hset busy visits ${++visits}`));
    await act('Save the row', /was saved/);
    assert.deepEqual(await strings('hmget busy name visits'), ['mine', `${visits}`]);
    return /412/;
  },

  async 'A merge stays in the editor when a third value arrives'() {
    for (const text of ['red', 'blue']) await node.send('PUT', '/kv/plain/colour', text);
    await show('/plain/colour');
    await type('Value', 'purple');
    await node.send('PUT', '/kv/plain/colour', 'green');
    await act('Resolve with this value', /Nothing was saved/);
    await see(/Conflict: 3/);
    assert.equal(await named('textbox', 'Value').inputValue(), 'purple');
    await act('Replace it with my edit', /^Saved\.$/);
    assert.equal(await stored('/plain/colour'), 'purple');
  },

  async 'The text of a row stays after Escape and after a refusal, and can then be saved'() {
    await redis('hset bob name old other kept');
    await show('/db0/bob', /Edit Remove/);
    await press('Edit name');
    await page.keyboard.press('Escape');
    await dialog().waitFor({ state: 'detached' });
    await press('Edit name');
    await type('Content', 'mine');
    for (let presses = 0; presses < 3; presses++) await page.keyboard.press('Escape');
    await see(/Your text is not saved/, dialog());
    await redis('hset bob name theirs');
    await refuse('Save the row', /The field is "theirs" now/);
    assert.deepEqual(await strings('hget bob name'), ['theirs']);
    await redis('hdel bob name');
    await refuse('Save the row', /The field is gone now/);
    await act('Save the row', /was added/);
    assert.deepEqual(await strings('hmget bob name other'), ['mine', 'kept']);
  },

  async 'A stream is listed and deleted with its type and size'() {
    await redis('select 2', ...Array.from({ length: 3000 }, () => 'xadd orders * item tea'));
    await show('/db2', /orders stream 3,000 entries/);
    await press('orders', 'link');
    await press('Delete');
    await see(/deletes a stream of 3,000 entries/, dialog());
    await confirm('orders');
    assert.equal(await redis('select 2', 'exists orders'), '+OK\r\n:0\r\n');
  },

  async 'Live changes resume after the tab was hidden'() {
    const hide = isHidden => page.evaluate(value => {
      Object.defineProperty(document, 'hidden', { value, configurable: true });
      document.dispatchEvent(new Event('visibilitychange'));
    }, isHidden);
    await node.json('PUT', '/buckets/orders/settings', { history: '1h' });
    await show('/orders', /History 1 h/);
    await press('Show changes as they happen', 'checkbox');
    await see(/Watching\./, card('Live changes'));
    const closed = page.waitForEvent('requestfailed', request => request.url().includes('/watch/'));
    await hide(true);
    await closed;
    await node.send('PUT', '/kv/orders/unseen', 'tea');
    await hide(false);
    await see(/unseen put tea/, card('Live changes'));
    assert.doesNotMatch(await card('Live changes').innerText(), /may be missing/);
  },

  async 'Every setting of a bucket has a control, and only the changed ones are written'() {
    const settings = async () => (await node.json('GET', '/buckets/cache')).settings;
    await show('/cache', /No keys found/);
    await press('Settings');
    await type('Evict above', 'much');
    await refuse('Save', /"Evict above" must be empty, or/);
    for (const [label, text] of Object.entries({ 'Evict above': '2GiB', R: '1', W: '1', 'Default expiry': '30m' })) await type(label, text);
    await choose('Last write wins', 'yes');
    await see(/deletes its least recently used keys/, dialog());
    await node.json('PATCH', '/buckets/cache/settings', { history: '1h', defaultTtl: '5m' });
    await refuse('Save', /"Default expiry" is 5m by now/);
    await act('Save', /were saved/);
    const all = { r: 1, w: 1, lastWriteWins: true, defaultTtl: '1800000ms', evictAboveBytes: 2 ** 31, history: '3600000ms' };
    assert.deepEqual(await settings(), all);
    await see(/evicts above 2 GiB/);

    const { components } = await node.json('GET', '/openapi.json');
    assert.deepEqual(Object.keys(components.schemas.BucketSettings.properties).sort(), Object.keys(all).sort());
  },

  async 'Text with CRLF is shown as text, and its lines keep their ends'() {
    await node.send('PUT', '/kv/plain/config', '{\r\n"a": 1,\n"b": 2\r\n}', 'application/json');
    await show('/plain/config', /JSON .* "a": 1, "b": 2/);
    await type('Value', '{\n"a": 1,\n"b": 3\n}');
    await act('Save', /^Saved\.$/);
    assert.equal(await stored('/plain/config'), '{\r\n"a": 1,\n"b": 3\r\n}');
  },

  async 'A search fills its pages, and shows each match once'() {
    const elements = Array.from({ length: 5700 }, (_, at) => at % 100 === 7 ? `needle ${at}` : 'hay');
    await redis(['rpush', 'haystack', ...elements]);
    await show('/db0/haystack', /5,700 items/);
    await type('Search', 'needle');
    await page.keyboard.press('Enter');
    const pages = [];
    for (const last of [2407, 4907, 5607]) {
      await see(new RegExp(`needle ${last} `), card('Items'));
      pages.push(await card('Items').locator('td .prose').allInnerTexts());
      if (pages.length < 3) await press('Next page');
    }
    assert.deepEqual(pages.map(rows => rows.length), [25, 25, 7]);
    assert.deepEqual(pages.flat(), (await strings('lrange haystack 0 -1')).filter(text => text !== 'hay'));
  },
});
