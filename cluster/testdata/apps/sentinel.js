// ioredis asks Sentinels for the master, and adds numbers to a set until it is killed. It prints those that were acknowledged.
//
//   node sentinel.js key sentinel...
const { setTimeout: pause } = require('node:timers/promises')
const Redis = require('ioredis')

const [key, ...addresses] = process.argv.slice(2)
const sentinels = addresses.map((address) => address.split(':')).map(([host, port]) => ({ host, port: Number(port) }))
const master = new Redis({ sentinels, name: 'mymaster' })
master.on('error', (error) => console.log(error.message))

async function main() {
  for (let number = 0; ; number++) {
    await master.sadd(key, number) // the library repeats it after a failover
    console.log('wrote', number)
    await pause(20)
  }
}

main()
