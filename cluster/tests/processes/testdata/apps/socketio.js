// Two servers of socket.io use different nodes. Each must reach and count the sockets of both. The adapter asks PUBSUB NUMSUB for the
// number of servers whose answers it has to wait for.
//
//   node socketio.js address address
const assert = require('node:assert')
const { once } = require('node:events')
const http = require('node:http')
const { createAdapter } = require('@socket.io/redis-adapter')
const Redis = require('ioredis')
const { Server } = require('socket.io')
const { io: connect } = require('socket.io-client')

async function serve(address) {
  const publisher = new Redis(`redis://${address}`)
  const subscriber = publisher.duplicate()
  const web = http.createServer()
  const server = new Server(web, { adapter: createAdapter(publisher, subscriber) })
  server.on('connection', (socket) => socket.join('room'))
  await once(web.listen(0, '127.0.0.1'), 'listening')
  await subscriber.ping() // its subscriptions come first
  const sockets = [1, 2, 3].map(() => connect(`http://127.0.0.1:${web.address().port}`, { forceNew: true }))
  for (const socket of sockets) socket.on('who', (answer) => answer(socket.id))
  await Promise.all(sockets.map((socket) => once(socket, 'connect')))
  return { server, sockets }
}

async function main() {
  const sites = await Promise.all(process.argv.slice(2).map(serve))
  const all = sites.flatMap((site) => site.sockets.map((socket) => socket.id)).sort()
  for (const { server } of sites) {
    assert.deepStrictEqual((await server.in('room').fetchSockets()).map((socket) => socket.id).sort(), all)
    assert.deepStrictEqual((await server.to('room').timeout(30_000).emitWithAck('who')).sort(), all)
  }
  console.log('done')
  process.exit(0)
}

main()
