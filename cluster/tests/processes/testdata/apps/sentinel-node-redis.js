// node-redis asks Sentinels for the master, and adds numbers to a set until it is killed. It prints those that were acknowledged.
// A single address is that of a load balancer. The variable ADVISED adds the settings of clients.md.
//
//   node sentinel-node-redis.js key sentinel...
const { setTimeout: pause } = require('node:timers/promises')
const { createClient, createSentinel } = require('redis')

const [key, ...addresses] = process.argv.slice(2)
const nodes = addresses.map((address) => address.split(':')).map(([host, port]) => ({ host, port: Number(port) }))
const advised = process.env.ADVISED && { scanInterval: 5000, sentinelClientOptions: { socket: { connectTimeout: 500 } } }
const master = nodes.length === 1 ? createClient({ socket: nodes[0] }) : createSentinel({ sentinelRootNodes: nodes, name: 'mymaster', ...advised })

async function main() {
  await master.on('error', (error) => console.log(String(error))).connect()
  for (let number = 0; ; number++) {
    await master.sAdd(key, String(number)).then(() => console.log('wrote', number), (error) => console.log('failed', String(error)))
    await pause(20)
  }
}

main()
