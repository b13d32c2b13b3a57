// A program of ioredis's user: see clients_live_test.go.
const Redis = require("ioredis");
const assert = require("assert");

async function main() {
  const [host, port] = process.argv.slice(2);
  console.log("version", require("ioredis/package.json").version);
  const c = new Redis({ host, port: Number(port), db: 1, connectionName: "ioredis" });
  await c.flushdb();
  assert.equal(await c.set("k", "v", "EX", 60), "OK");
  assert.equal(await c.get("k"), "v");
  assert.equal(await c.get("none"), null);
  assert.equal(await c.client("GETNAME"), "ioredis");

  const p = c.pipeline();
  for (let i = 0; i < 5000; i++) p.set("key:" + i, i).get("key:" + i);
  const replies = await p.exec();
  replies.forEach(([err, v], i) => {
    assert.equal(err, null);
    assert.equal(v, i % 2 ? String((i - 1) / 2) : "OK");
  });
  console.log("pipeline", replies.length);

  const both = [[null, "OK"], [null, 2], [null, "2"]];
  assert.deepEqual(await c.multi().set("m", 1).incr("m").get("m").exec(), both);
  await c.multi({ pipeline: false });
  assert.equal(await c.set("m", 1), "QUEUED");
  assert.equal(await c.incr("m"), "QUEUED");
  assert.equal(await c.get("m"), "QUEUED");
  assert.deepEqual(await c.exec(), both);

  const large = Buffer.from("0123456789".repeat(1 << 20));
  await c.set("large", large);
  assert((await c.getBuffer("large")).equals(large));
  console.log("large", large.length);
  await c.quit();
  console.log("done");
}
main().catch((e) => { console.log("error", e); process.exit(1); });
