// Runs jobs of BullMQ through all nodes, and ends when each acknowledged one has run and is recorded as completed.
// The arguments are the number of jobs and the ports. It prints its progress, and at the end the jobs a second.
// CONCURRENCY is the number of jobs that each producer and each worker has in flight.
const { setTimeout: pause } = require('node:timers/promises');
const { Queue, Worker } = require('bullmq');

const [count, ...ports] = process.argv.slice(2).map(Number);
const name = `jobs-${process.pid}`;
const concurrency = Number(process.env.CONCURRENCY ?? 1);
const backlogMax = 100 * concurrency;
const ran = new Set();
const errors = {};
let [next, runs] = [0, 0];

function note(error) {
  const kind = error.message.slice(0, 60);
  errors[kind] = (errors[kind] ?? 0) + 1;
}

async function run(job) {
  runs++;
  if (!ran.has(job.data) && ran.add(job.data).size % (count / 10) === 0) console.log(`ran ${100 * ran.size / count} %`);
}

// Only an add without an acknowledgement is repeated, so a lost job never runs.
async function produce(queue) {
  while (next < count) {
    const number = ++next;
    while (number - ran.size > backlogMax || !await queue.add('job', number, { jobId: `n${number}` }).catch(note)) await pause(20);
  }
}

async function main() {
  const options = ports.map(port => ({ connection: { host: '127.0.0.1', port } }));
  const queues = options.map(one => new Queue(name, one).on('error', note));
  const workers = options.map(one => new Worker(name, run, { ...one, concurrency }).on('error', note));
  await Promise.all([...queues, ...workers].map(one => one.waitUntilReady()));
  const began = performance.now();
  await Promise.all(queues.flatMap(queue => Array.from({ length: concurrency }, () => produce(queue))));
  while (ran.size < count || await queues[0].getJobCountByTypes('completed', 'failed').catch(note) !== count) await pause(20);
  const perSecond = Math.round(1000 * count / (performance.now() - began));
  const reasons = (await queues[0].getFailed()).map(job => job.failedReason);
  console.log(JSON.stringify({ jobs: ran.size, runs, perSecond, failed: reasons.length, reasons: [...new Set(reasons)], errors }));
  // BullMQ records a job as failed if the command that completes it gets an error, such as TRYAGAIN.
  process.exit(reasons.length === 0 ? 0 : 1);
}

main();
