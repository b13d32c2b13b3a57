// Redlock for Node.js: clients change a number without a transaction, under the lock.
//
//   node redlock.js host port
const Redis = require('ioredis')
const Redlock = require('redlock')

const [host, port] = process.argv.slice(2)

async function work() {
  const server = new Redis({ host, port: Number(port) })
  const locks = new Redlock([server], { retryCount: -1, retryDelay: 2, retryJitter: 2 })
  for (let i = 0; i < 50; i++) {
    let lock = await locks.lock('lock', 60000)
    server.set('number', Number(await server.get('number')) + 1)
    lock = await lock.extend(60000)
    await lock.unlock()
  }
  return server
}

async function main() {
  const [server] = await Promise.all([work(), work(), work()])
  const number = await server.get('number')
  if (number !== '150') throw new Error('the number is ' + number)
  console.log('done')
  process.exit(0)
}

main()
