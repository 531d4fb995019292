// The history of a bucket, and the live view of its changes.
import assert from 'node:assert/strict';
import { audit } from './audit.mjs';
import { card, jump, named, open, page, press, record, run, see, type } from './browser.mjs';
import { Node } from './nodes.mjs';

const node = new Node(1);
const changes = () => card('Live changes');
const settings = async () => (await node.json('GET', '/buckets/shop')).settings;

async function setHistory(text) {
  await type('Keep changes for', text);
  await page.keyboard.press('Enter');
}

await run({
  async 'Without a history the changes have no values'() {
    node.start([`--node=${node.name}`, node.member, '--Cluster:N=1', '--Cluster:R=1', '--Cluster:W=1']);
    await node.waitFor('/ready');
    await node.json('PUT', '/buckets/shop/settings', { lastWriteWins: true });
    await open(node);
    await jump('Keys', '/shop');
    await see(/History none/);
    await press('Show changes as they happen', 'checkbox');
    await see(/Watching\./, changes());
    await node.send('PUT', '/kv/shop/cart', 'tea');
    await see(/cart put – /, changes());
  },

  async 'A history is set, and the other settings stay'() {
    await press('Settings');
    await setHistory('soon');
    await see(/must be empty, or a value such as 24h/, page.locator('dialog'));
    await audit('History of a bucket');
    await setHistory('24h');
    await see(/The settings of shop were saved/, named('status', 'Result'));
    await see(/History (24 h|1 d)/);
    assert.deepEqual(await settings(), { lastWriteWins: true, history: '86400000ms' });
  },

  async 'Changes show values as text, and deletes, expiries and the emptying'() {
    await see(/Watching\./, changes());
    await node.send('PUT', '/kv/shop/%3Cb%3E', '<img src=x>\n');
    await see(/<b> put <img src=x>\\u\{a\} /, changes());
    await node.send('PUT', '/kv/shop/photo', 'x'.repeat(100_000));
    await see(/photo put large; open the key/, changes());
    await node.send('DELETE', '/kv/shop/cart');
    await see(/cart delete – /, changes());
    await node.send('PUT', '/kv/shop/offer', 'half price');
    await see(/offer put half price/, changes());
    await node.send('PUT', '/kv/shop/offer?ttl=1s', 'half price');
    await see(/offer delete – .* offer put half price/, changes());
    await audit('Live changes', 'dark');
    await record('Live changes');
    await node.send('DELETE', '/buckets/shop/keys');
    await see(/the bucket was emptied/, changes());
  },

  async 'The history is removed'() {
    await press('Show changes as they happen', 'checkbox');
    await press('Settings');
    await setHistory('');
    await see(/History none/);
    assert.deepEqual(await settings(), { lastWriteWins: true });
  },
});
