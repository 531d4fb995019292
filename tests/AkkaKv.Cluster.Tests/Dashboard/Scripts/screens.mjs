// Every screen with long names and large collections, from a phone to a desktop. With --all it keeps a picture of each.
import assert from 'node:assert/strict';
import { views } from './audit.mjs';
import { act, card, jump, open, page, press, record, runCases, see, type, viewport } from './browser.mjs';
import { createCertificates, Node, options } from './nodes.mjs';
import { redis, redisPort } from './redis.mjs';

const names = ['node-1', 'warehouse-frankfurt-rack12-node2', 'storagenodewithaverylongnamethathasnohyphen'];
const nodes = names.map((name, index) => new Node(2 * index + 1, {}, { name }));
const [first] = nodes;
const bucket = 'customer_shopping_carts_of_the_european_web_shop';
const longKey = 'customer:0123456789abcdef0123456789abcdef:cart:2027-01-09';
const range = length => Array.from({ length }, (_, index) => index);

/** Runs in the page. A word may break only if it needs much of its card. */
function brokenWords() {
  const broken = [...document.querySelectorAll('td')].filter(cell => parseFloat(getComputedStyle(cell, '::before').height) > 45)
    .map(cell => cell.dataset.label);
  const texts = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
  for (let text = texts.nextNode(); text; text = texts.nextNode()) {
    const parent = text.parentElement;
    const room = parent.closest('.wide') ? 120 : Math.max(90, (parent.closest('.card, dialog')?.clientWidth ?? 0) / 5);
    for (const { 0: word, index } of text.data.slice(0, 300).matchAll(/[^\s\-–?|]{2,}/g)) {
      const span = new Range();
      span.setStart(text, index);
      span.setEnd(text, index + word.length);
      const lines = [...span.getClientRects()].filter(line => line.width > 0);
      if (new Set(lines.map(line => line.top)).size > 1 && lines.reduce((sum, line) => sum + line.width, 0) <= room) broken.push(word);
    }
  }
  const outside = [...document.querySelectorAll('.card, .tiles > div, dialog')].filter(box => box.scrollWidth > box.clientWidth + 1);
  return [...new Set(broken), ...outside.map(box => `overflow of ${box.ariaLabel ?? box.textContent}`)];
}

async function check(title) {
  const faults = [];
  for (const width of [390, 768, 1180, 1280, 1440]) {
    await page.setViewportSize({ ...viewport, width });
    if (await page.evaluate(() => document.documentElement.scrollWidth) > width) faults.push(`${width}: the page scrolls sideways`);
    faults.push(...(await page.evaluate(brokenWords)).map(word => `${width}: ${word}`));
    if (options.all && width !== 1280) await record(`${title} ${width}`);
  }
  assert.deepEqual(faults, []);
}

async function setUp() {
  const members = nodes.map(({ member }, index) => `${member},zone=europe-central-availability-zone-${index}`);
  for (const node of nodes) node.start([`--node=${node.name}`, ...members, ...node === first ? [`--Node:RedisListen=127.0.0.1:${redisPort}`] : []]);
  for (const node of nodes) await node.waitFor('/ready');
  await open(first);
  await redis(
    ['hset', 'hash', 'k50', 'x'.repeat(190), longKey, 'many short words '.repeat(20), ...range(3000).flatMap(at => [`m${at}`, `${at}`])],
    ['zadd', 'board', '0.30000000000000004', longKey, ...range(3000).flatMap(at => [`${at + 1}`, `player${at}`])],
    ['rpush', 'list', JSON.stringify({ id: longKey, note: 'deliver before noon' }), ...range(3000).map(at => `job ${at}`)],
    ['sadd', 'set', longKey, ...range(3000).map(at => `tag${at}`)],
    ...range(30).map(at => `xadd stream * order ${at} customer ${longKey}`), `xgroup create stream ${longKey} 0`);
  await first.json('PUT', `/buckets/${bucket}/settings`, { history: '1h', evictAboveBytes: 512 << 20 });
  await first.send('PUT', `/kv/${bucket}/k50?ttl=2h`, '{"items":["tea"]}', 'application/json');
  for (const letter of 'ab') await first.send('PUT', `/kv/${bucket}/${longKey}`, letter.repeat(2000));
  await first.json('POST', '/cluster/changes', { kind: 'weight', node: names[1], member: { name: names[1], weight: 2 } });
}

const screen = (view, rest, text, prepare) => async title => {
  await jump(view, rest);
  await see(text);
  await prepare?.();
  await check(title);
  await page.keyboard.press('Escape');
};

const question = name => async () => {
  await press(name);
  await page.locator('dialog').waitFor();
};

const texts = { Keys: /Default expiry|evicts/, Changes: /Before.*Moves/, Maintenance: /not purged yet/, Traffic: /Large keys/ };

await runCases(setUp, {
  ...Object.fromEntries(views.map(view => [view, screen(view, '', texts[view] ?? /node-1|akka\.tcp/)])),
  'A bucket': screen('Keys', `/${bucket}`, /k50/, async () => {
    await press('Show changes as they happen', 'checkbox');
    await see(/Watching\./);
    await first.send('PUT', `/kv/${bucket}/k51`, 'x'.repeat(200));
    await see(/k51/, card('Live changes'));
  }),
  'The settings of a bucket': screen('Keys', `/${bucket}`, /k50/, question('Settings')),
  'A conflict': screen('Keys', `/${bucket}/${longKey}`, /Conflict: 2/),
  'The question before a delete': screen('Keys', `/${bucket}/${longKey}`, /Conflict: 2/, question('Delete')),
  'A list of collections': screen('Keys', '/db0', /30 entries/),
  'A hash': screen('Keys', '/db0/hash', /k50/),
  'A row': screen('Keys', '/db0/hash', /k50/, question('Edit k50')),
  'A sorted set': screen('Keys', '/db0/board', /player0/),
  'A list': screen('Keys', '/db0/list', /job 0/),
  'A set': screen('Keys', '/db0/set', /tag0/),
  'A stream': screen('Keys', '/db0/stream', /order: 29.*Last delivered/),
  async 'An absent member'(title) {
    await nodes[2].kill();
    await first.send('PUT', '/kv/demo/late', 'milk');
    await screen('Overview', '', /is unreachable/)(title);
  },
  'Maintenance with hints': screen('Maintenance', '', /Purge now.*Remains/),
  async 'The login'(title) {
    const guarded = new Node(4, {}, { scheme: 'https', name: 'node-2' });
    createCertificates();
    guarded.start([
      `--node=${guarded.name}`, guarded.member, '--certs=certs', '--Security:AdminPassword=correct-horse-battery',
      '--Cluster:N=1', '--Cluster:R=1', '--Cluster:W=1',
    ]);
    await guarded.waitFor('/ready');
    await open(guarded);
    await type('Token', 'wrong');
    await act('Use token', /The token is wrong/);
    await check(title);
    return /401.*security\/login/;
  },
});
