// The editor loses nothing without a question, and its messages say what the store has done.
import assert from 'node:assert/strict';
import { audit } from './audit.mjs';
import { act, card, choose, confirm, jump, named, open, page, press, record, run, see, type } from './browser.mjs';
import { Node } from './nodes.mjs';

const node = new Node(1);
const structured = 'application/vnd.akkakv.structured+json';
const stored = async path => (await node.fetch('GET', `/kv${path}`)).text;
const expiryOf = async path => (await node.send('GET', `/kv${path}`)).headers.get('X-AkkaKv-Expires');
const draft = () => named('textbox', 'Value').inputValue();
const dialog = () => page.locator('dialog');

async function apply(op, label, argument, result) {
  await choose('Operation', op);
  if (label) await type(label, argument);
  await act('Apply', result);
}

await run({
  async 'An update that would replace a collection asks, and counts its items'() {
    node.start([`--node=${node.name}`, node.member, '--Cluster:N=1', '--Cluster:R=1', '--Cluster:W=1']);
    await node.waitFor('/ready');
    await node.send('PUT', '/kv/shop/tags?ttl=1h', '{"$set":["a","b","c"]}', structured);
    const expiry = await expiryOf('/shop/tags');
    await open(node);
    await jump('Keys', '/shop/tags');
    for (const op of ['unset', 'set']) {
      await choose('Operation', op);
      if (op === 'set') await type('JSON', '{"$set":["z"]}');
      await press('Apply');
      await see(/a set of 3 items. All of them go/, dialog());
      await audit('A question');
      await press('Cancel');
      await dialog().waitFor({ state: 'detached' });
      assert.equal(await stored('/shop/tags'), '{"$set":["a","b","c"]}');
    }
    await press('Apply');
    await act('Remove them', /Updated/);
    assert.deepEqual([await stored('/shop/tags'), await expiryOf('/shop/tags')], ['{"$set":["z"]}', expiry]);
  },

  async 'An update that changes nothing says so'() {
    await apply('include', 'Member', 'z', /Nothing was changed/);
    await apply('exclude', 'Member', 'absent', /Nothing was changed/);
    await apply('include', 'Member', 'y', /The member was added/);
    assert.equal(await stored('/shop/tags'), '{"$set":["y","z"]}');
    await node.send('PUT', '/kv/shop/doc', '{"list":[],"on":{"$flag":true},"n":{"$counter":1}}', structured);
    await jump('Keys', '/shop/doc');
    for (const [op, path] of [['pop', '/list'], ['enable', '/on'], ['unset', '/absent']]) {
      await type('Path', path);
      await apply(op, undefined, undefined, /Nothing was changed/);
    }
    await act('Remove expiry', /Nothing was changed, because the value has no expiry/);
    await type('Path', '/n');
    await apply('increment', 'By', '2', /The counter is 3\./);
    assert.equal(await stored('/shop/doc'), '{"list":[],"n":{"$counter":3},"on":{"$flag":true}}');
  },

  async 'Only a new value gets the default lifetime of its bucket'() {
    for (const bucket of ['sessions', 'strong:sessions', 'db1']) {
      await node.send('PUT', `/kv/${bucket}/plain`, 'old');
      await node.send('PUT', `/kv/${bucket}/count`, '{"$counter":1}', structured);
      await node.json('PUT', `/buckets/${bucket}/settings`, { defaultTtl: '30m' });
      for (const key of ['plain', 'count', 'new']) {
        await jump('Keys', `/${bucket}/${key}`);
        await type('Value', '7');
        await act('Save', /Saved/);
        if (key === 'count') await apply('increment', 'By', '1', /The counter is 8/);
        assert.equal(await expiryOf(`/${bucket}/${key}`) !== null, key === 'new', `${bucket}/${key}`);
      }
    }
  },

  async 'Text that is typed during a save stays, and its own save makes no conflict'() {
    await jump('Keys', '/shop/note');
    const held = new Promise(resolve => page.route(/\/kv\/shop\?key=note$/, resolve, { times: 1 }));
    await type('Value', 'first');
    await press('Save');
    const route = await held;
    await type('Value', 'first and more');
    await route.continue();
    await see(/Saved/, named('status', 'Result'));
    assert.deepEqual([await stored('/shop/note'), await draft()], ['first', 'first and more']);
    await act('Save', /^Saved\.$/);
    assert.equal(await stored('/shop/note'), 'first and more');
  },

  async 'A change of the expiry leaves a draft valid'() {
    await type('Value', 'edited');
    await type('Expire in', '30');
    await act('Set expiry', /"30" is no lifetime.*30s/);
    await type('Expire in', '2h');
    await act('Set expiry', /expires in 2h/);
    const expiry = await expiryOf('/shop/note');
    assert.doesNotMatch(await card('Edit').innerText(), /has changed/);
    await act('Save', /^Saved\.$/);
    assert.deepEqual([await stored('/shop/note'), await expiryOf('/shop/note')], ['edited', expiry]);
  },

  async 'A draft is dropped only after a question'() {
    await type('Value', 'unsaved');
    assert.equal(await page.evaluate(() => dispatchEvent(new Event('beforeunload', { cancelable: true }))), false);
    await press('Ring', 'link');
    await see(/Your edit of note is not saved/, dialog());
    await press('Cancel');
    assert.equal(await draft(), 'unsaved');
    await press('Ring', 'link');
    await press('Discard');
    await see(/^Ring$/, page.locator('h1'));
    assert.equal(await stored('/shop/note'), 'edited');

    for (const text of ['red', 'blue']) await node.send('PUT', '/kv/shop/colour', text);
    await jump('Keys', '/shop/colour');
    await type('Value', 'purple');
    await press('Choose value 1');
    await press('Cancel');
    assert.equal(await draft(), 'purple');
    await act('Resolve with this value', /Saved/);
  },

  async 'A delete is refused for a newer value, and an unusual name needs a plain word'() {
    await node.send('PUT', '/kv/shop/th%C3%A9%20vert', 'old');
    await jump('Keys', '/shop/th%c3%a9%20vert');
    await see(/old/, card('Values'));
    await node.send('PUT', '/kv/shop/th%C3%A9%20vert?lww=true', 'newer');
    await press('Delete');
    await type('Type delete to confirm', 'delete');
    await press('Confirm');
    await see(/Nothing was deleted/, dialog());
    await press('Cancel');
    assert.equal(await stored('/shop/th%C3%A9%20vert'), 'newer');
  },

  async 'A value is marked once it has expired'() {
    await jump('Keys', '/shop/brief');
    await type('Value', 'soon gone');
    await type('Time to live', '3s');
    await act('Save', /Saved/);
    await see(/expired .* soon gone/, card('Values'));
    await node.waitFor('/kv/shop/brief', 404);
  },

  async 'Enter in the search lists the keys of a prefix'() {
    await type('Key or prefix', 'no');
    await page.keyboard.press('Enter');
    await see(/note text/, card('Keys that begin with no'));
    await type('Key or prefix', 'fresh');
    await page.keyboard.press('Enter');
    await press('Open the key fresh to create it', 'link');
    await see(/has no value/);
  },

  async 'The page of the ids gets one of each scheme, and decodes a Snowflake id'() {
    await jump('Ids');
    await press('Get one of each scheme');
    await see(/snowflake \d{15,} uuid-v4 [\da-f-]{36} uuid-v7 [\da-f-]{36} ticket \S+.* increment \S+/, card('New ids'));
    const { time, machine, sequence } = await node.json('GET', `/ids/snowflake/${await card('New ids').locator('code').first().innerText()}`);
    await press('Decode');
    await see(new RegExp(`Time ${new Date(time).toISOString()} .* Machine ${machine} Sequence ${sequence}$`), card('Decode a Snowflake id'));
    await audit('Ids');
    await record('Ids');
    await type('Snowflake id', '12ab');
    await act('Decode', /only decimal digits/);
    return /503.*ids\/(ticket|increment)/;
  },

  async 'A refused emptying says that nothing was deleted'() {
    const [lonely, absent] = [new Node(2), new Node(3)];
    lonely.start([`--node=${lonely.name}`, lonely.member, absent.member, '--Cluster:N=2', '--Cluster:R=1', '--Cluster:W=1']);
    await lonely.waitFor('/keys/shop');
    await lonely.send('PUT', '/kv/shop/kept', 'here');
    await open(lonely);
    await jump('Keys', '/shop');
    await press('Empty the bucket');
    await confirm('shop');
    await see(/^Nothing was deleted/, named('status', 'Result'));
    assert.equal((await lonely.send('GET', '/kv/shop/kept')).text, 'here');
    return /503.*buckets/;
  },
});
