// ioredis and node-redis in the drill of a sharded cluster: see clientdrill_test.go.
const { setTimeout: sleep } = require("node:timers/promises");
const { Cluster } = require("ioredis");
const { createCluster } = require("redis");

const [host, port] = process.argv[2].split(":");

// within stops waiting for a reply after 2 s, as an application with other requests to serve would.
function within(reply) {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => reject(new Error("no reply")), 2000);
    reply.then(resolve, reject).finally(() => clearTimeout(timer));
  });
}

async function drill(name, c, subscribe) {
  const keys = Array.from({ length: 24 }, (_, i) => `${name}:${i}`);
  const counts = {}, heard = {};
  await subscribe(keys, (channel, text) => { heard[channel] = Number(text); });
  for (;; await sleep(400)) {
    const began = Date.now();
    try {
      for (const key of keys) {
        const n = await within(c.incr(key));
        if (n <= counts[key] || Number(await within(c.get(key))) < n) console.log("wrong", name, key);
        counts[key] = n;
        await within(c.publish(key, String(began)));
      }
      console.log("round", name, began, Date.now(), Math.min(...keys.map(key => heard[key] ?? 0)));
    } catch (e) {
      console.log("error", name, String(e));
    }
  }
}

const reporting = (name, c) => c.on("error", e => console.log("error", name, String(e)));

const ioredis = () => reporting("ioredis", new Cluster([{ host, port }]));
drill("ioredis", ioredis(), (keys, hear) => ioredis().on("message", hear).subscribe(...keys));

const c = reporting("node-redis", createCluster({ rootNodes: [{ url: `redis://${host}:${port}` }] }));
c.connect().then(() => drill("node-redis", c, (keys, hear) => c.subscribe(keys, (text, channel) => hear(channel, text))));
