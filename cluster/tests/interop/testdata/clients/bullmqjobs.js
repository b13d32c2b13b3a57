// BullMQ workers run jobs: some are delayed, some have priorities, some fail at first, and some have children. While the workers wait for
// more, all connections are cut. Each job must run, and its events must arrive.
//
//   node bullmqjobs.js host port [jobs]
const { FlowProducer, Queue, QueueEvents, Worker } = require('bullmq')
const Redis = require('ioredis')

const [host, port, jobs = '75'] = process.argv.slice(2)
const connection = { host, port: Number(port), maxRetriesPerRequest: null }
const server = new Redis(connection)
const pause = () => new Promise((resolve) => setTimeout(resolve, 10))
const cut = () => {} // the connections are cut

async function main() {
  const queue = new Queue('jobs', { connection })
  const flows = new FlowProducer({ connection })
  const events = new QueueEvents('jobs', { connection, lastEventId: '0' })
  const work = async (job) => {
    if (job.data.number % 5 === 0 && job.attemptsMade === 0) throw new Error('the first attempt fails')
    await server.sadd('ran', job.data.number)
    return Object.keys(await job.getChildrenValues()).length
  }
  const workers = [new Worker('jobs', work, { connection, concurrency: 2 }), new Worker('children', work, { connection })]
  for (const part of [server, queue, flows, events, ...workers]) part.on('error', cut)
  const completed = new Map()
  events.on('completed', ({ jobId, returnvalue }) => completed.set(jobId, returnvalue))

  const ids = []
  let sent = 0
  while (sent < Number(jobs)) {
    for (let i = 0; i < 25; i++, sent++) {
      const opts = { attempts: 5, backoff: 10, delay: sent % 3 === 0 ? 20 : 0, priority: sent % 4 }
      if (sent % 5 === 4) {
        const child = (part) => ({ name: 'child', queueName: 'children', data: { number: sent + part / 10 }, opts: { attempts: 5 } })
        ids.push((await flows.add({ name: 'parent', queueName: 'jobs', data: { number: sent }, opts, children: [child(1), child(2)] })).job.id)
      } else {
        ids.push((await queue.add('job', { number: sent }, opts)).id)
      }
    }
    const all = sent + (2 * sent) / 5
    while ((await server.scard('ran')) < all || ids.some((id) => !completed.has(id))) await pause()
    await server.client('KILL', 'TYPE', 'normal', 'SKIPME', 'yes')
  }
  ids.forEach((id, number) => {
    const children = number % 5 === 4 ? '2' : '0'
    if (String(completed.get(id)) !== children) throw new Error(`job ${number} returned ${completed.get(id)}, want ${children}`)
  })
  console.log('done')
  process.exit(0)
}

main()
