// A producer and a worker of BullMQ. Each line of the input is an order, and gets one line of JSON on descriptor 3.
//
//   node bullmq.js host:port outage-pattern patience-in-ms
const fs = require('fs')
const readline = require('readline')
const { setTimeout: pause } = require('timers/promises')
const { Queue, Worker } = require('bullmq')

const [host, port] = process.argv[2].split(':')
const outage = new RegExp(process.argv[3])
const patience = Number(process.argv[4])
const connection = { host, port: Number(port), maxRetriesPerRequest: null, retryStrategy: () => 50 }

const pending = new Set() // the jobs that were added, and have not run
let report = { added: 0, lost: [], errors: [] }
let next = 0
let worker

// Only error replies count. BullMQ also reports closed connections, and locks that have expired during an outage.
const refusal = (error) => error.name === 'ReplyError' && !outage.test(error.message)
function note(error) {
  if (refusal(error)) report.errors.push(error.message)
  else console.log(error.message)
}

const queue = new Queue('mail', { connection, streams: { events: { maxLen: 1000 } } }).on('error', note)

// retry repeats a request during an outage. It returns undefined if the server refuses it.
async function retry(request) {
  for (;;) {
    try {
      return await request()
    } catch (error) {
      note(error)
      if (refusal(error)) return undefined
      await pause(20)
    }
  }
}

async function addJob() {
  const number = next++
  const options = { delay: number % 4 ? 10 : 0, removeOnComplete: true, removeOnFail: true }
  pending.add(number) // the job may run before the reply arrives
  if (await retry(() => queue.add('send', { number, text: 'x'.repeat(500) }, options))) report.added++
  else pending.delete(number)
}

// A job fails if the server refuses its progress, but not for an outage.
async function runJob(job) {
  try {
    await job.updateProgress(50)
    await job.log('half is sent')
  } catch (error) {
    note(error)
    if (refusal(error)) throw error
  }
  pending.delete(job.data.number)
}

const orders = {
  add: (count) => Promise.all(Array.from({ length: Number(count) }, addJob)),

  // The short intervals bring back soon a job whose reply was lost in an accident.
  async work() {
    worker = new Worker('mail', runJob, {
      connection, concurrency: 4, drainDelay: 1, runRetryDelay: 50,
      lockDuration: 2000, stalledInterval: 500, maxStalledCount: 1000,
    }).on('error', note)
    await worker.waitUntilReady()
  },

  rest: () => worker.close(),

  // A job is lost if it has not run although the queue is empty, or makes no progress.
  async settle() {
    let counts
    for (let idle = 0; pending.size > 0 && idle < patience; ) {
      const before = pending.size
      await pause(20)
      if (pending.size < before) {
        idle = 0
        continue
      }
      idle += 20
      counts = await retry(() => queue.getJobCounts('waiting', 'delayed', 'active'))
      if (!counts || Object.values(counts).every((n) => n === 0)) break
    }
    for (const number of pending) report.lost.push(`job ${number} has not run; the queue has ${JSON.stringify(counts)}`)
    pending.clear()
  },
}

async function main() {
  for await (const line of readline.createInterface({ input: process.stdin })) {
    const [order, argument] = line.split(' ')
    await orders[order](argument)
    fs.writeFileSync(3, JSON.stringify(report) + '\n')
    report = { added: 0, lost: [], errors: [] }
  }
  process.exit(0)
}

main()
