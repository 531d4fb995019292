// The tables of collections, compared with what Redis clients read.
import assert from 'node:assert/strict';
import { audit } from './audit.mjs';
import { act, card, choose, jump, open, page, press, record, run, see, type } from './browser.mjs';
import { Node } from './nodes.mjs';
import { redis, redisPort, strings } from './redis.mjs';

const node = new Node(1);
const range = length => Array.from({ length }, (_, index) => index);
const dialog = () => page.locator('dialog');
const items = () => card('Items');
const unusual = ['<img src=x onerror=alert(1)>', 'say "hi"', 'a/b~c\\', '$set', '$$set', ' ', '', 'line\r\nbreak\t', '\u202eabc', Buffer.from([0, 255, 1])];

/** Opens the dialog of a button, fills it, and submits it. */
async function submit(opener, typed, verb, result) {
  await press(opener);
  for (const [label, text] of Object.entries(typed)) await type(label, text);
  await act(verb, result);
}

const edit = (name, typed) => submit(`Edit ${name}`, typed, 'Save the row', /was saved/);
const remove = name => submit(`Remove ${name}`, {}, 'Remove the row', /was removed/);

async function find(text, shown, within = items()) {
  await type('Search', text);
  await page.keyboard.press('Enter');
  await see(shown, within);
}

async function goTo(position, shown, within = items()) {
  await type('Position', `${position}`);
  await page.keyboard.press('Enter');
  await see(shown, within);
}

await run({
  async 'A sorted set is searched, and its members are added, edited and removed'() {
    node.start([`--node=${node.name}`, node.member, '--Cluster:N=1', '--Cluster:R=1', '--Cluster:W=1', `--Node:RedisListen=127.0.0.1:${redisPort}`]);
    await node.waitFor('/ready');
    await redis(['zadd', 'board', ...range(3000).flatMap(index => [`${index}`, `m${index}`])]);
    await open(node);
    await jump('Keys', '/db0/board');
    await goTo(2000, /Actions 2,000 m2000 2000 /);
    await audit('A sorted set');
    await goTo(2994, /Actions 2,994 /);
    await record('A sorted set');
    await find('m2999', /Actions m2999 2999 Edit Remove$/);
    await edit('m2999', { Score: '-1.5' });
    await submit('New member', { Name: 'a/b', Score: 'inf' }, 'Add', /was added/);
    await find('m1000', /m1000/);
    await remove('m1000');
    assert.deepEqual(await strings('zmscore board m2999 a/b m1000 m1'), ['-1.5', 'inf', '1']);
    assert.equal(await redis('zcard board'), ':3000\r\n');
  },

  async 'Unusual fields stay text, and survive the edit of another row byte for byte'() {
    await redis(['hset', 'user', ...unusual.flatMap((name, index) => [name, unusual.at(index - 1)]), 'plain', 'old'], 'hexpire user 900 fields 1 plain');
    const others = () => redis(['hmget', 'user', ...unusual], 'hpexpiretime user fields 1 plain', 'ttl user');
    const before = await others();
    await node.json('PUT', '/buckets/db0/settings', { defaultTtl: '30m' });
    await jump('Keys', '/db0/user');
    await see(/<img src=x onerror=alert\(1\)>.*\\u\{202e\}abc/, items());
    assert.equal(await page.locator('main img').count(), 0);
    assert.doesNotMatch(await card('Replicas').innerText(), /deleted/);
    await edit('plain', { Content: 'new\n"line"' });
    await submit('New field', { Name: '$$$set', Content: 'x' }, 'Add', /was added/);
    await remove('$$$set');
    assert.equal(await others(), before);
    assert.equal(await redis('hget user plain', 'hlen user'), '$10\r\nnew\n"line"\r\n:11\r\n');
    await audit('A hash', 'dark');
    await record('A hash');

    for (const name of ['a/b~c\\', '$set', '$$set', '']) {
      await edit(name || '(empty)', { Content: `of ${name}` });
      assert.deepEqual(await strings(['hget', 'user', name]), [`of ${name}`]);
    }
    await node.json('DELETE', '/buckets/db0/settings');
  },

  async 'A row that another client has changed or added is not overwritten, and the typed text stays'() {
    await press('Edit plain');
    await type('Content', 'mine');
    await redis('hset user plain theirs');
    await press('Save the row');
    await see(/Nothing was changed, because another client/, dialog());
    assert.equal(await dialog().locator('textarea').inputValue(), 'mine');
    await audit('A row');
    await press('Cancel');
    await press('New field');
    await type('Name', 'plain');
    await press('Add');
    await see(/exists already/, dialog());
    await press('Cancel');
    assert.deepEqual(await strings('hget user plain'), ['theirs']);
  },

  async 'A list is searched by its text, and a moved element is not removed in the place of another'() {
    await redis(['rpush', 'jobs', ...range(2000).map(index => `job ${index};`)]);
    await jump('Keys', '/db0/jobs');
    await find(' 1500;', /Actions 1,500 job 1500; Edit Remove/);
    await edit('element 1500', { Content: 'changed' });
    await goTo(1, /Actions 1 job 1;/);
    await remove('element 2');
    await submit('New element', { 'Before position': '0', Content: 'first' }, 'Add', /was added/);
    await submit('New element', { Content: 'last' }, 'Add', /was added/);
    await see(/Actions 1 job 0;/, items());
    await press('Remove element 1');
    await redis('lpop jobs');
    await press('Remove the row');
    await see(/Nothing was changed, because another client/, dialog());
    await press('Cancel');
    assert.deepEqual([...await strings('lrange jobs 0 2'), ...await strings('lindex jobs 1499'), ...await strings('lindex jobs -1')],
      ['job 0;', 'job 1;', 'job 3;', 'changed', 'last']);
    return /409/;
  },

  async 'The members of a set are renamed, added and removed, down to the last'() {
    await redis('sadd tags red green', 'zadd single 1 only');
    await jump('Keys', '/db0/tags');
    await edit('red', { Member: 'crimson' });
    await submit('New member', { Member: '<b>' }, 'Add', /was added/);
    await remove('green');
    assert.deepEqual((await strings('smembers tags')).sort(), ['<b>', 'crimson']);
    await jump('Keys', '/db0/single');
    await remove('only');
    assert.equal(await redis('exists single'), ':0\r\n');
  },

  async 'A nested value keeps its type, and the removal of a large one names its size'() {
    const large = JSON.stringify(range(5000).map(index => `element ${index}`));
    await node.send('PUT', '/kv/shop/doc?merge=json', `{"n":9007199254740993,"lists":[${large},"kept"]}`, 'application/json');
    await jump('Keys', '/shop/doc');
    await edit('n', { Content: '9007199254740995' });
    await press('New field');
    await choose('Format', 'JSON');
    await type('Name', 'on');
    await type('Content', 'true');
    await act('Add', /was added/);
    await press('Open lists');
    await press('Remove element 0');
    await see(/a list of 5,000 items/, dialog());
    await act('Remove the row', /was removed/);
    assert.equal((await node.send('GET', '/kv/shop/doc')).text, '{"lists":["kept"],"n":9007199254740995,"on":true}');
  },

  async 'The entries of a stream are searched, added and removed'() {
    await redis(...range(400).map(index => `xadd orders ${index + 1}-0 item tea${index};`));
    await node.json('PUT', '/buckets/db0/settings', { defaultTtl: '30m' });
    await jump('Keys', '/db0/orders');
    await goTo(100, /Actions 100 300-0/, card('Entries'));
    await find('tea7;', /Actions 392 8-0 .* item: tea7; Remove$/, card('Entries'));
    await remove('8-0');
    await press('New entry');
    await press('Another field');
    for (const [label, text] of Object.entries({ 'Field 1': 'item', 'Value 1': '<b>', 'Field 2': 'n', 'Value 2': '2' })) await type(label, text);
    await audit('A new entry');
    await act('Add', /The entry \d+-0 was added/);
    assert.deepEqual((await strings('xrevrange orders + - count 1')).slice(1), ['item', '<b>', 'n', '2']);
    assert.equal(await redis('xrange orders 8 8', 'xlen orders', 'ttl orders'), '*0\r\n:400\r\n:-1\r\n');
    await node.json('DELETE', '/buckets/db0/settings');
  },

  async 'A million members open, and one is found, with a few small requests'() {
    for (const block of range(200)) await redis(['zadd', 'million', ...range(5000).flatMap(at => [`${at}`, `m${block * 5000 + at}`])]);
    const responses = [];
    page.on('response', response => /\/(kv|batch|replicas)\//.test(response.url()) && responses.push(response.body()));
    const start = performance.now();
    await jump('Keys', '/db0/million');
    await see(/1,000,000 items/, items());
    const opened = performance.now();
    await page.getByLabel('Search', { exact: true }).fill('m777777');
    await page.keyboard.press('Enter');
    await see(/Actions m777777 2777 /, items());
    console.log(`A million members: opened in ${Math.round(opened - start)} ms, found in ${Math.round(performance.now() - opened)} ms`);
    assert.ok(responses.length <= 7, `${responses.length} requests`);
    assert.ok(Buffer.concat(await Promise.all(responses)).length < 16 << 10);
  },
});
