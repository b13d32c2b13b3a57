// ioredis asks Sentinels for the master, and adds numbers to a set until it is killed. It prints those that were acknowledged.
// It reads each from a node with the role. A single address is that of a load balancer.
// The variable ADVISED adds the settings of clients.md.
//
//   node sentinel.js master|slave key sentinel...
const { setTimeout: pause } = require('node:timers/promises')
const Redis = require('ioredis')

const [role, key, ...addresses] = process.argv.slice(2)
const sentinels = addresses.map((address) => address.split(':')).map(([host, port]) => ({ host, port: Number(port) }))
const advised = process.env.ADVISED && {
  failoverDetector: true,
  sentinelCommandTimeout: 1000,
  reconnectOnError: (error) => error.message.startsWith('CLUSTERDOWN'),
}
const [master, reader] = ['master', role].map((role) =>
  new Redis(sentinels.length === 1 ? sentinels[0] : { sentinels, name: 'mymaster', role, ...advised }).on('error', (error) => console.log(error.message)),
)

async function main() {
  for (let number = 0; ; number++) {
    try {
      await master.sadd(key, number) // the library repeats it after a failover
      console.log((await reader.sismember(key, number)) ? 'wrote' : 'missed', number)
    } catch (error) {
      if (!/^(CLUSTERDOWN|UNKNOWN) /.test(error.message)) throw error // only a node without a majority may fail a command
      console.log('failed', error.message)
    }
    await pause(20)
  }
}

main()
