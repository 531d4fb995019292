// The cache of node-redis drops what others change. The arguments are the Redis ports of two nodes, and the URL of a third.
const assert = require('node:assert');
const { setTimeout: pause } = require('node:timers/promises');
const { createClient } = require('redis');

const [own, other, http] = process.argv.slice(2);

async function main() {
  const cached = await createClient({ url: `redis://127.0.0.1:${own}`, RESP: 3, clientSideCache: { maxEntries: 1000 } }).connect();
  const writer = await createClient({ url: `redis://127.0.0.1:${other}` }).connect();
  const changes = [
    ['redis', () => writer.set('price', 'redis')],
    ['http', () => fetch(`${http}/kv/db0/price?lww=true`, { method: 'PUT', body: 'http' })],
    [null, () => writer.flushDb()],
    ['multi', () => writer.multi().set('price', 'multi').incr('other').exec()],
    [null, () => writer.pExpire('price', 500)],
  ];
  for (const [value, change] of changes) {
    for (const hits = cached.clientSideCache.stats().hitCount; cached.clientSideCache.stats().hitCount === hits;)
      await cached.get('price');
    await change();
    while (await cached.get('price') !== value)
      await pause(5);
    console.log(`dropped for ${value}`);
  }

  for (let round = 0; round < 50; round++) {
    await cached.set('price', `${round}`);
    assert.equal(await cached.get('price'), `${round}`);
  }

  process.exit(0);
}

main();
