// Runs the programs of Node.js for Redis with their default settings. The arguments are the ports of the nodes.
const assert = require('node:assert/strict');
const { once } = require('node:events');
const { createServer } = require('node:http');
const { createAdapter } = require('@socket.io/redis-adapter');
const Bull = require('bull');
const { FlowProducer, Queue, QueueEvents, Worker } = require('bullmq');
const Redis = require('ioredis');
const { RateLimiterRedis } = require('rate-limiter-flexible');
const { Server } = require('socket.io');
const { io } = require('socket.io-client');

const nodes = process.argv.slice(2).map(port => ({ host: '127.0.0.1', port: Number(port) }));
const at = index => ({ connection: nodes[index % nodes.length] });
const jobOptions = [{}, { delay: 100 }, { priority: 2 }, { lifo: true }, { attempts: 2, backoff: 50 }, { jobId: 'own' }];

async function double(job) {
  if (job.opts.attempts === 2 && job.attemptsMade === 0) throw new Error('The first attempt fails.');
  return job.name === 'parent' ? Object.values(await job.getChildrenValues()).sort() : 2 * job.data.number;
}

async function bullmq() {
  const [queue, events] = [new Queue('mq', at(0)), new QueueEvents('mq', { ...at(1), lastEventId: '0' })];
  const workers = [1, 2].map(index => new Worker('mq', double, at(index)));
  const jobs = await Promise.all(jobOptions.map((options, number) => queue.add('job', { number }, options)));
  assert.deepEqual(await Promise.all(jobs.map(job => job.waitUntilFinished(events))), [0, 2, 4, 6, 8, 10]);
  const children = [1, 2].map(number => ({ name: 'child', queueName: 'mq', data: { number } }));
  const flow = await new FlowProducer(at(0)).add({ name: 'parent', queueName: 'mq', children });
  assert.deepEqual(await flow.job.waitUntilFinished(events), [2, 4]);
  assert.equal(await queue.getCompletedCount(), 9);
  await Promise.all(workers.map(worker => worker.close()));
  await queue.obliterate();
  assert.equal(await queue.getCompletedCount(), 0);
}

async function bull() {
  const [producer, consumer] = [nodes[0], nodes.at(-1)].map(redis => new Bull('classic', { redis }));
  consumer.process(double);
  const jobs = await Promise.all(jobOptions.map((options, number) => producer.add({ number }, options)));
  assert.deepEqual(await Promise.all(jobs.map(job => job.finished())), [0, 2, 4, 6, 8, 10]);
}

async function socketIo() {
  const pairs = await Promise.all(nodes.map(async node => {
    const [http, subscriber] = [createServer(), new Redis(node)];
    const server = new Server(http, { adapter: createAdapter(new Redis(node), subscriber) });
    await Promise.all([once(http.listen(0, '127.0.0.1'), 'listening'), subscriber.ping()]);
    const client = io(`http://127.0.0.1:${http.address().port}`).on('question', answer => answer(node.port));
    await once(client, 'connect');
    return { server, client };
  }));
  assert.equal((await pairs[0].server.fetchSockets()).length, nodes.length);
  assert.deepEqual((await pairs[0].server.timeout(30000).emitWithAck('question')).sort(), nodes.map(node => node.port).sort());
}

async function rateLimiter() {
  const limiters = nodes.map(node => new RateLimiterRedis({ storeClient: new Redis(node), points: 15, duration: 600 }));
  const results = await Promise.allSettled(limiters.flatMap(limiter => Array.from({ length: 20 }, () => limiter.consume('user'))));
  assert.deepEqual(results.filter(result => result.reason instanceof Error), []);
  assert.equal(results.filter(result => result.status === 'fulfilled').length, 15);
}

async function main() {
  for (const program of [socketIo, rateLimiter, bull, bullmq]) {
    await program();
    console.log(program.name, 'works');
  }
  process.exit(0);
}

main();
