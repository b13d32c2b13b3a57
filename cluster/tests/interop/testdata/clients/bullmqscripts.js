// This program calls the functions of BullMQ in random order, so that its scripts find jobs in all states.
//
//   node bullmqscripts.js host port [calls]
const { FlowProducer, Job, Queue, Worker } = require('bullmq')

const [host, port, calls = '1500'] = process.argv.slice(2)
const connection = { host, port: Number(port) }
const queue = new Queue('jobs', { connection, streams: { events: { maxLen: 50 } } })
const parents = new Queue('parents', { connection })
const flows = new FlowProducer({ connection })
const options = { connection, autorun: false, lockDuration: 50, stalledInterval: 1, maxStalledCount: 1, drainDelay: 1, skipStalledCheck: true, metrics: { maxDataPoints: 5 } }
const workers = [new Worker('jobs', null, options), new Worker('jobs', null, { ...options, limiter: { max: 5, duration: 20 } }), new Worker('parents', null, options)]
for (const part of [queue, parents, flows, ...workers]) part.on('error', () => {})

let seed = 1
const random = (n) => (seed = (seed * 48271) % 2147483647) % n
const pick = (list) => list[random(list.length)]
const jobs = []
const job = () => pick(jobs)
const token = () => pick(['a', 'a', 'a', 'b'])
const states = ['waiting', 'active', 'completed', 'failed', 'delayed', 'prioritized', 'paused', 'waiting-children']

const opts = () => {
  const o = { attempts: random(4), backoff: pick([5, { type: 'exponential', delay: 3 }]), delay: pick([0, 0, 10, 30]), priority: pick([0, 0, 1, 5, 2000]), lifo: random(4) === 0, keepLogs: pick([undefined, 2]) }
  o.removeOnComplete = pick([false, true, 3, { age: 1, count: 5 }])
  o.removeOnFail = pick([false, true, 3])
  if (random(4) === 0) o.jobId = 'own' + random(10)
  if (random(8) === 0) o.deduplication = pick([{ id: 'once' }, { id: 'soon', ttl: 30 }, { id: 'last', ttl: 20, extend: true, replace: true }])
  return o
}
const child = () => ({ name: 'child', queueName: 'jobs', data: { a: random(9) }, opts: { ...opts(), deduplication: undefined, ...pick([{}, { failParentOnFailure: true }, { ignoreDependencyOnFailure: true }, { removeDependencyOnFailure: true }, { continueParentOnFailure: true }]) } })
const tree = (node) => [node.job, ...(node.children ?? []).flatMap(tree)]

const functions = [
  ...Array(5).fill(async () => jobs.push(await queue.add(pick(['mail', 'päck "1"\n']), { number: random(100), list: [], deep: { a: [1.5, null] } }, opts()))),
  async () => jobs.push(...(await queue.addBulk([{ name: 'a', data: {}, opts: opts() }, { name: 'b', data: { b: 1 }, opts: opts() }]))),
  ...Array(2).fill(async () => jobs.push(...tree(await flows.add({ name: 'parent', queueName: 'parents', data: {}, opts: { attempts: random(3), priority: random(3) }, children: Array.from({ length: 1 + random(3) }, child) })))),
  ...Array(10).fill(async () => jobs.push((await pick(workers).getNextJob(token(), { block: random(3) === 0 })) ?? job())),
  ...Array(6).fill(async () => {
    const next = await job().moveToCompleted(pick(['ok', { a: 1 }, null]), token(), random(2) === 0)
    if (next?.[1]) jobs.push(await Job.fromId(queue, next[1]))
  }),
  ...Array(5).fill(() => job().moveToFailed(new Error('failed'), token(), random(3) === 0)),
  () => job().moveToDelayed(Date.now() + random(20), token()), () => job().moveToWait(token()), () => job().moveToWaitingChildren(token(), { child: pick([undefined, { id: job().id, queue: 'bull:jobs' }]) }),
  () => job().promote(), () => job().retry(pick(['failed', 'completed'])), () => job().remove({ removeChildren: random(2) === 0 }),
  () => job().changeDelay(random(30)), () => job().changePriority({ priority: random(5), lifo: random(2) === 0 }), () => job().extendLock(token(), 20 + random(80)),
  () => job().updateData({ changed: random(10) }), () => job().updateProgress(pick([5, { half: true }])), () => job().log('line ' + random(9)), () => job().clearLogs(random(3)),
  () => job().getState(), () => job().isWaiting(), () => job().getDependencies({ processed: { count: 5 }, unprocessed: { count: 5 } }), () => job().getDependenciesCount(), () => job().getChildrenValues(),
  () => job().removeChildDependency(), () => job().removeUnprocessedChildren(), () => job().removeDeduplicationKey(), () => queue.getJobLogs(job().id, 0, 3, random(2) === 0),
  () => workers[0].extendJobLocks([job().id, job().id], [token(), token()], 60),
  () => queue.getJobs([pick(states), pick(states)], 0, random(10), random(2) === 0), () => queue.getJobCounts(), () => queue.getCountsPerPriority([0, 1, 2]), () => queue.getDependencies(job().id, pick(['processed', 'pending']), 0, 5),
  () => pick([queue, parents]).pause(), ...Array(4).fill(() => pick([queue, parents]).resume()), () => queue.isPaused(), () => queue.isMaxed(), () => queue.getRateLimitTtl(5), () => queue.rateLimit(10), () => queue.removeRateLimitKey(),
  () => queue.setGlobalConcurrency(1 + random(5)), () => queue.removeGlobalConcurrency(), () => queue.setGlobalRateLimit(20, 20), () => queue.removeGlobalRateLimit(),
  () => queue.clean(random(50), 1 + random(4), pick(['completed', 'wait', 'active', 'delayed', 'failed', 'paused', 'prioritized'])), () => queue.retryJobs({ count: 1 + random(3), state: pick(['failed', 'completed']) }), () => queue.promoteJobs({ count: 2 }),
  () => queue.getMetrics(pick(['completed', 'failed'])), () => queue.trimEvents(random(20)), () => queue.removeOrphanedJobs(), () => pick(workers).moveStalledJobsToWait(),
  () => queue.upsertJobScheduler('every' + random(3), { every: 10 + random(30), limit: 10 }, { name: 'again', data: {} }), () => queue.getJobSchedulers(0, -1, true), () => queue.getJobScheduler('every1'), () => queue.removeJobScheduler('every' + random(3)),
  () => random(20) === 0 && queue.drain(random(2) === 0), () => random(30) === 0 && queue.obliterate({ force: random(2) === 0 }),
]

async function main() {
  await Promise.all([queue, parents, ...workers].map((part) => part.waitUntilReady()))
  jobs.push(await queue.add('first', {}))
  let refused = 0
  const reasons = {}
  for (let i = 0; i < Number(calls); i++) {
    try {
      await pick(functions)()
    } catch (e) {
      refused++ // in this state of the job
      const reason = String(e.message).replace(/[0-9a-f-]{36}|\d+|own\d/g, 'x').slice(0, 100)
      reasons[reason] = (reasons[reason] ?? 0) + 1
    }
    if (jobs.length > 50) jobs.splice(0, 25)
  }
  console.log('calls', calls, 'refused', refused, reasons)
  console.log('done')
  process.exit(0)
}

main()
