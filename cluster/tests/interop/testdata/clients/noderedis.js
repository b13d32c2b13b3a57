// A program of node-redis's user: see clients_live_test.go.
const { createClient } = require("redis");
const assert = require("assert");

async function main() {
  const [host, port] = process.argv.slice(2);
  console.log("version", require("redis/package.json").version);
  const url = `redis://${host}:${port}/1`;
  const socket = { connectTimeout: 60000 }; // the machine may stop for seconds
  const fail = (e) => { console.log("error", e); process.exit(1); };
  for (const RESP of [2, 3]) {
    const c = createClient({ url, socket, RESP, name: "noderedis" }).on("error", fail);
    await c.connect();
    await c.flushDb();
    assert.equal(await c.set("k", "v", { EX: 60 }), "OK");
    assert.equal(await c.get("k"), "v");
    assert.equal(await c.get("none"), null);
    assert.equal(await c.clientGetName(), "noderedis");

    const all = [];
    for (let i = 0; i < 5000; i++) all.push(c.set("key:" + i, String(i)), c.get("key:" + i));
    (await Promise.all(all)).forEach((v, i) => assert.equal(v, i % 2 ? String((i - 1) / 2) : "OK"));
    console.log("pipeline", all.length);

    const large = "0123456789".repeat(1 << 20);
    await c.set("large", large);
    assert((await c.get("large")) === large);
    console.log("large", large.length);

    if (RESP === 3) {
      const cached = createClient({ url, socket, RESP: 3, clientSideCache: { ttl: 0, maxEntries: 0, evictPolicy: "LRU" } }).on("error", fail);
      await cached.connect();
      let fresh = 0;
      for (let i = 0; i < 100; i++) {
        const key = "key:" + i;
        assert.equal(await cached.get(key), String(i));
        assert.equal(await cached.get(key), String(i));
        await c.set(key, "new");
        const end = Date.now() + 60000;
        while ((await cached.get(key)) !== "new") {
          assert(Date.now() < end, "stale " + key);
          await new Promise(setImmediate);
        }
        fresh++;
      }
      console.log("tracking", fresh);
      await cached.close();
    }
    await c.close();
  }
  console.log("done");
}
main().catch((e) => { console.log("error", e); process.exit(1); });
