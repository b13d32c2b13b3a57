// A Bull worker runs jobs. Some are delayed, and some fail at first. While it waits for more, all connections are cut. Each job must run.
//
//   node bulljobs.js host port [jobs]
const Queue = require('bull')
const Redis = require('ioredis')

const [host, port, jobs = '75'] = process.argv.slice(2)
const redis = { host, port: Number(port) }
const server = new Redis(redis)
const pause = () => new Promise((resolve) => setTimeout(resolve, 10))

async function main() {
  const queue = new Queue('jobs', { redis })
  queue.on('error', () => {}) // the connections are cut
  server.on('error', () => {})
  queue.process(2, async (job) => {
    if (job.data.number % 5 === 0 && job.attemptsMade === 0) throw new Error('the first attempt fails')
    await server.sadd('ran', job.data.number)
  })
  let sent = 0
  while (sent < Number(jobs)) {
    for (let i = 0; i < 25; i++, sent++) {
      await queue.add({ number: sent }, { attempts: 5, backoff: 10, delay: sent % 3 === 0 ? 20 : 0, priority: sent % 4 })
    }
    while ((await server.scard('ran')) < sent || (await queue.getActiveCount()) > 0) await pause()
    await server.client('KILL', 'TYPE', 'normal', 'SKIPME', 'yes')
  }
  console.log('done')
  process.exit(0)
}

main()
