// BullMQ runs jobs in a cluster as a user who may not use dangerous commands, and only keys with one prefix. Its scripts derive their keys.
//
//   node restricted.js address...
const { Queue, Worker } = require('bullmq')
const Redis = require('ioredis')

const nodes = process.argv.slice(2).map((address) => 'redis://' + address)
const jobs = 30
const pause = () => new Promise((resolve) => setTimeout(resolve, 10))

async function main() {
  for (const node of nodes) {
    // INFO is dangerous, but ioredis and BullMQ send it when they connect.
    await new Redis(node).acl('SETUSER', 'app', 'on', '>secret', '~{bull}:*', '&*', '+@all', '-@dangerous', '+info')
  }
  const connect = () => new Redis.Cluster(nodes, { redisOptions: { username: 'app', password: 'secret', maxRetriesPerRequest: null } })
  const queue = new Queue('jobs', { connection: connect(), prefix: '{bull}' })
  const work = async (job) => {
    if (job.data.number % 5 === 0 && job.attemptsMade === 0) throw new Error('the first attempt fails')
  }
  new Worker('jobs', work, { connection: connect(), prefix: '{bull}' }).on('error', fail)
  for (let number = 0; number < jobs; number++) {
    await queue.add('job', { number }, { attempts: 2, backoff: 10, delay: number % 3 === 0 ? 20 : 0, priority: number % 4 })
  }
  while ((await queue.getCompletedCount()) < jobs) await pause()

  const refusal = await connect().eval("return redis.call('SET', '{bull}other', 1)", 1, '{bull}:jobs').catch((error) => error.message)
  if (!refusal.includes('No permissions to access a key')) throw new Error(`a script has used a foreign key: ${refusal}`)
  console.log('done')
  process.exit(0)
}

function fail(error) {
  console.error(error)
  process.exit(1)
}

setTimeout(fail, 60_000, 'the jobs are not complete after a minute')
main().catch(fail)
