// The key browser on one node, and the charts of a page that opens late.
import assert from 'node:assert/strict';
import { audit } from './audit.mjs';
import { card, confirm, jump, named, open, page, press, record, run, see, type } from './browser.mjs';
import { Node, until } from './nodes.mjs';
import { redis, redisPort } from './redis.mjs';

const node = new Node(1);
const structured = 'application/vnd.akkakv.structured+json';
const range = length => Array.from({ length }, (_, index) => `${index}`.padStart(4, '0'));
const names = title => card(title).locator('tbody th').allInnerTexts();

await run({
  async 'Charts open with the requests from before'() {
    node.start([`--node=${node.name}`, node.member, '--Cluster:N=1', '--Cluster:R=1', '--Cluster:W=1', `--Node:RedisListen=127.0.0.1:${redisPort}`]);
    await node.waitFor('/ready');
    await node.json('POST', '/batch/put', range(70).map(key => ({ bucket: 'shop', key: `order:${key}`, value: 'tea' })));
    await node.send('PUT', '/kv/shop/cart?ttl=2h', '{"id":12345678901234567890,"items":["a, b",{}]}', 'application/json');
    for (const text of range(7)) await node.send('PUT', '/kv/shop/colour', `shade ${text}`);
    const fields = range(3000).map(name => `"f${name}":"the value of the field ${name}"`);
    const nested = `"a/b":${JSON.stringify(range(60))},"big":{"$counter":9007199254740993}`;
    await node.send('PUT', '/kv/shop/catalog', `{${nested},${fields.join()}}`, structured);
    await node.send('PUT', '/kv/shop/likes', '{"$counter":3}', structured);
    await node.send('PUT', '/kv/shop/long', `${'many words '.repeat(10_000)}the end`);
    await node.send('PUT', '/kv/strong:names/ada', 'taken');
    await node.json('PUT', '/buckets/sessions/settings', { lastWriteWins: true, defaultTtl: '30m', evictAboveBytes: 512 << 20 });
    await until('the writes are recorded', async () => (await node.json('GET', '/cluster/history')).samples.some(one => one.requests > 0));

    await open(node);
    await jump('Traffic');
    await card('Requests a second').getByRole('img', { name: /http batch-put: at most 0\.\d/ }).waitFor();
    await record('Charts');
  },

  async 'Buckets show their keys, sizes and settings'() {
    await jump('Keys');
    await see(/sessions 0 0 B evicts above 512 MiB 1 \/ 1 \/ 1 last wins 30 min none shop 75 \d+ KiB .* kept none none strong:names 1 /, card('Buckets'));
    await audit('Buckets');
    await record('Buckets');
  },

  async 'Keys are sorted and paged, with type, size, expiry and conflicts'() {
    await press('shop', 'link');
    await see(/cart application\/json 47 B in [\d.]+ h – catalog map 3,002 items – – colour text\/plain 70 B – 7 values likes counter/);
    const first = await names('All keys');
    await audit('Keys', 'dark');
    await record('Keys');
    await press('Next page');
    await see(/Page 2/);
    assert.deepEqual([...first, ...await names('All keys')].slice(5), range(70).map(key => `order:${key}`));

    await press('order:0069', 'link');
    await press('shop', 'link');
    await see(/Page 2/);
    await type('Key or prefix', 'ca');
    await press('List keys');
    await see(/catalog/, card('Keys that begin with ca'));
    assert.deepEqual(await names('Keys that begin with ca'), ['cart', 'catalog']);
  },

  async 'JSON is indented and keeps its digits'() {
    await press('cart', 'link');
    assert.equal(await card('Values').locator('pre').innerText(), '{\n  "id": 12345678901234567890,\n  "items": [\n    "a, b",\n    {}\n  ]\n}');
    await record('JSON');
  },

  async 'A large collection is read page by page'() {
    await jump('Keys', '/shop/catalog');
    await see(/map 3,002 items.*9007199254740993.*field 0022 Edit Remove Previous/, card('Items'));
    await audit('A collection');
    await record('A collection');
    await press('Next page');
    await see(/Actions 25 f0023 /, card('Items'));
    await press('Previous page');
    await press('Open a/b');
    await see(/list 60 items.*Position Value Actions 0 0000 /, card('Items'));
    await press('Up');
    await see(/3,002 items/, card('Items'));
    assert.equal(await named('button', 'Save').count(), 0);
  },

  async 'A stream shows its entries, its groups and their lag, and no editor'() {
    await redis(
      ...range(30).map((_, at) => `xadd orders ${at + 1}-1 item tea`),
      ['xadd', 'orders', '31-2', 'item', '<b>thé</b>', 'raw', Buffer.from([255, 13, 10])],
      'xgroup create orders packers 0', 'xreadgroup group packers ann count 11 streams orders >', 'xack orders packers 1-1');
    await jump('Keys', '/db0/orders');
    await see(/31 entries.*31-2.* item: <b>thé<\/b> raw: %ff%0d%0a Remove 1 30-1.* item: tea/, card('Entries'));
    await see(/packers 1 10 20 11-1/, card('Consumer groups'));
    assert.equal(await page.locator('textarea').count(), 0);
    await audit('A stream');
    await record('A stream');
    await press('Next page');
    await see(/Actions 25 6-1/, card('Entries'));
  },

  async 'Siblings are paged, and a long value unfolds'() {
    await jump('Keys', '/shop/colour');
    await see(/7 concurrent values.*1 to 5 of 7/);
    await press('Next values');
    await press('Choose value 7');
    assert.equal(await page.locator('textarea').inputValue(), await card('Values').locator('pre').last().innerText());
    await record('Siblings');
    await jump('Keys', '/shop/long');
    await press('Show all');
    await see(/the end/, card('Values'));
  },

  async 'A bucket is emptied after its name is typed'() {
    await jump('Keys', '/shop');
    await see(/Keys 75/);
    await press('Empty the bucket');
    await confirm('shop');
    await see(/Keys 0 .*No keys found/);
    await jump('Keys', '/shop/cart');
    await see(/This key has no value.*node-1 empty/);
  },
});
