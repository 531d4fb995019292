// Runs a queue of BullMQ and other writes on one port until SIGTERM. When its input ends, it finishes the queue on another port.
// The arguments are the two ports, and the number of keys that it may change.
const assert = require('node:assert');
const { once } = require('node:events');
const { setTimeout: pause } = require('node:timers/promises');
const { Queue, Worker } = require('bullmq');
const Redis = require('ioredis');

const [before, after, keys] = process.argv.slice(2).map(Number);
const ran = [];
let added = 0;

/** @param {number} port */
function open(port) {
  const options = { connection: { host: '127.0.0.1', port } };
  return { queue: new Queue('moving', options), worker: new Worker('moving', async job => ran.push(job.data), options) };
}

async function main() {
  const old = open(before);
  const redis = new Redis(before, '127.0.0.1');
  const stop = new AbortController();
  process.once('SIGTERM', () => stop.abort());
  console.log('running');
  while (!stop.signal.aborted) {
    await old.queue.add('job', ++added, { delay: added % 5 === 0 ? 3000 : 0 });
    await redis.multi().incr('added').zincrby('bigzset', 1, added % 100).rpush('biglist', added).del(`key:${added * 7919 % keys}`).exec();
    await pause(10);
  }

  await old.worker.close();

  // This key would expire while the test compares both sides.
  await redis.del('bull:moving:stalled-check');
  await old.queue.addBulk(Array.from({ length: 100 }, () => ({ name: 'job', data: ++added })));
  console.log(`paused with ${added - ran.length} jobs left`);
  await once(process.stdin.resume(), 'end');

  const { queue } = open(after);
  await queue.add('job', ++added);
  while (await queue.getCompletedCount() < added)
    await pause(20);
  assert.deepEqual([ran.length, new Set(ran).size], [added, added]);
  console.log(`each of ${added} jobs ran once`);
  process.exit(0);
}

main();
