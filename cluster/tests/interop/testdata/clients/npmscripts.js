// This program calls bee-queue, redlock and rate-limiter-flexible in random order, so that their scripts find all states.
//
//   node npmscripts.js host port [calls]
const Redis = require('ioredis')
const BeeQueue = require('bee-queue')
const Redlock = require('redlock')
const { RateLimiterRedis } = require('rate-limiter-flexible')

const [host, port, calls = '1500'] = process.argv.slice(2)
const redis = { host, port: Number(port) }
let seed = 1
const random = (n) => (seed = (seed * 48271) % 2147483647) % n
const pick = (list) => list[random(list.length)]

const client = new Redis(redis)
const queue = new BeeQueue('jobs', { redis, isWorker: false, getEvents: false, activateDelayedJobs: false, stallInterval: 20, removeOnSuccess: true })
const locks = new Redlock([client], { retryCount: 0 })
const limits = [
  new RateLimiterRedis({ storeClient: client, points: 5, duration: 1, blockDuration: 1 }),
  new RateLimiterRedis({ storeClient: client, points: 3, duration: 0, keyPrefix: 'for ever' }),
]
const jobs = ['1']
const held = []
const names = ['a', 'b', 'c']

const functions = [
  ...Array(4).fill(async () => {
    const job = queue.createJob({ number: random(100), text: 'é"\\' }).retries(random(3))
    if (random(3) === 0) job.setId('own' + random(9))
    if (random(3) === 0) job.delayUntil(Date.now() + 5 + random(30))
    jobs.push((await job.save()).id)
  }),
  // The worker's part: take a job, and finish it.
  ...Array(3).fill(() => client.rpoplpush('bq:jobs:waiting', 'bq:jobs:active')),
  async () => client.multi().lrem('bq:jobs:active', 0, pick(jobs)).srem('bq:jobs:stalling', pick(jobs)).sadd(pick(['bq:jobs:succeeded', 'bq:jobs:failed']), pick(jobs)).exec(),
  () => queue.checkStalledJobs(), () => queue.checkHealth(), () => queue.removeJob(pick(jobs)), () => queue.getJob(pick(jobs)),
  () => queue._evalScript('raiseDelayedJobs', 2, queue.toKey('delayed'), queue.toKey('waiting'), Date.now(), 10),
  () => queue.getJobs(pick(['waiting', 'active', 'delayed']), { start: 0, end: 10 }),
  ...Array(3).fill(async () => held.push(await locks.lock(pick([pick(names), [pick(names), pick(names)]]), 10 + random(60)))),
  async () => held.push(await pick(held).extend(50)),
  ...Array(2).fill(() => held.splice(random(held.length), 1)[0].unlock()),
  ...Array(4).fill(() => pick(limits).consume(pick(names), 1 + random(3))),
  () => pick(limits).penalty(pick(names), 1), () => pick(limits).reward(pick(names), 1), () => pick(limits).get(pick(names)),
  () => pick(limits).block(pick(names), 1), () => pick(limits).set(pick(names), 2, 1), () => pick(limits).delete(pick(names)),
]

async function main() {
  await queue.ready()
  let refused = 0
  for (let i = 0; i < Number(calls); i++) {
    try {
      await pick(functions)()
    } catch (e) {
      refused++
      if (e instanceof TypeError && held.length > 0) console.log(e)
    }
  }
  console.log('calls', calls, 'refused', refused)
  console.log('done')
  process.exit(0)
}

main()
