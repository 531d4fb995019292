// Writes through the master that the Sentinels at the given ports name, and prints each node that has taken a write.
const { setTimeout: pause } = require('node:timers/promises');
const Redis = require(process.env.IOREDIS ?? 'ioredis');

const sentinels = process.argv.slice(2).map(port => ({ host: '127.0.0.1', port: Number(port) }));
const redis = new Redis({
  sentinels, name: 'any-name', failoverDetector: true, sentinelCommandTimeout: 1000, connectTimeout: 1000,
}).on('error', () => undefined);

async function main() {
  for (;; await pause(50)) {
    const [info] = await Promise.all([redis.info('server'), redis.incr('ioredis')]).catch(() => ['']);
    console.log(info.match(/akkakv_node:\S+/)?.[0]);
  }
}

main();
