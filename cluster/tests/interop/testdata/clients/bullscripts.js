// This program calls the functions of Bull in random order, so that its scripts find jobs in all states.
//
//   node bullscripts.js host port [calls]
const Queue = require('bull')

const [host, port, calls = '1500'] = process.argv.slice(2)
const queue = new Queue('jobs', { redis: { host, port: Number(port) }, settings: { lockDuration: 50, stalledInterval: 0, drainDelay: 1 }, metrics: { maxDataPoints: 5 } })
queue.on('error', () => {})

let seed = 1
const random = (n) => (seed = (seed * 48271) % 2147483647) % n
const pick = (list) => list[random(list.length)]
const jobs = []
const job = () => pick(jobs)
const states = ['waiting', 'active', 'completed', 'failed', 'delayed', 'paused']

const add = async () => {
  const opts = { attempts: random(4), backoff: random(3) * 5, delay: random(3) * 10, priority: random(4), lifo: random(2) === 0, removeOnComplete: pick([false, true, 3, { age: 1, count: 5 }]), removeOnFail: pick([false, true, 3]), stackTraceLimit: random(3) }
  if (random(4) === 0) opts.jobId = 'own' + random(10)
  if (random(8) === 0) opts.debounce = { id: 'once' + random(3), ttl: pick([undefined, 30]) }
  jobs.push(await queue.add(pick(['mail', 'call', 'päck "1"\n']), { number: random(100), list: [], deep: { a: [1.5, null, 'x'] } }, opts))
}

const functions = [
  add, add, add, add,
  () => queue.addBulk([{ data: { a: 1 } }, { name: 'b', data: {}, opts: { delay: 5 } }]),
  () => queue.add('again', {}, { repeat: { every: 20 + random(3), limit: 3 } }),
  ...Array(6).fill(async () => jobs.push((await queue.getNextJob()) ?? job())),
  ...Array(3).fill(() => job().moveToCompleted(pick(['ok', { a: 1 }, null]), random(3) === 0, random(2) === 0)),
  ...Array(3).fill(() => job().moveToFailed(new Error('failed'), random(3) === 0)),
  () => job().moveToDelayed(Date.now() + random(20), random(2) === 0),
  () => job().promote(), () => job().retry(), () => job().remove(), () => job().discard(),
  () => job().takeLock(), () => job().releaseLock(), () => job().extendLock(20 + random(100)),
  () => job().update({ changed: random(10) }), () => job().progress(pick([5, { half: true }])), () => job().log('line ' + random(9)),
  () => job().getState(), () => job().isStuck(), () => queue.getJob(job().id), () => queue.getJobLogs(job().id, 0, 3, random(2) === 0),
  () => queue.getJobs([pick(states), pick(states)], 0, random(10), random(2) === 0), () => queue.getJobCounts(), () => queue.getCountsPerPriority([0, 1, 2, 3]),
  () => queue.pause(), () => queue.resume(), () => queue.resume(), () => queue.isPaused(),
  () => queue.clean(random(50), pick(['completed', 'wait', 'active', 'delayed', 'failed', 'paused']), random(4)),
  () => queue.removeJobs(pick(['own*', '1*', 'x?'])), () => queue.retryJobs({ count: 1 + random(3) }), () => queue.getMetrics(pick(['completed', 'failed'])),
  () => queue.moveUnlockedJobsToWait(), () => queue.updateDelayTimer(),
  () => queue.getRepeatableJobs(), async () => queue.removeRepeatableByKey((await queue.getRepeatableJobs())[0].key),
  () => random(20) === 0 && queue.empty(), () => random(20) === 0 && queue.obliterate({ force: random(2) === 0 }),
]

async function main() {
  await queue.isReady()
  await add()
  let refused = 0
  for (let i = 0; i < Number(calls); i++) {
    try {
      await pick(functions)()
    } catch (e) {
      refused++ // in this state of the job
      if (!(e instanceof Error) || /is not a function|undefined/.test(e.message)) console.log(e)
    }
    if (jobs.length > 50) jobs.splice(0, 25)
  }
  console.log('calls', calls, 'refused', refused)
  console.log('done')
  process.exit(0)
}

main()
