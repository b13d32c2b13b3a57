// The vector store of LangChain.js and redis-om for Node.js. The argument is the URL of a server, which loses all keys.
import assert from "node:assert/strict";
import { RedisVectorStore } from "@langchain/redis";
import { createClient } from "redis";
import { Repository, Schema } from "redis-om";

const url = process.argv[2];
assert.ok(url, "the URL of the server is missing");
const client = await createClient({ url }).connect();
await client.flushAll();

const embed = (text) => ["cat", "dog", "car"].map((word) => (text.includes(word) ? 1 : 0.1));
const embeddings = { embedQuery: async (text) => embed(text), embedDocuments: async (texts) => texts.map(embed) };
const store = new RedisVectorStore(embeddings, { redisClient: client, indexName: "texts" });
for (const [pageContent, year] of [["a cat", 2020], ["a dog", 2020], ["a car", 1999]]) {
  await store.addDocuments([{ pageContent, metadata: { years: [year] } }]);
}
const nearest = async (...query) => (await store.similaritySearch(...query)).map((found) => found.pageContent);
assert.deepEqual(await nearest("my cat", 1), ["a cat"]);
assert.deepEqual(await nearest("my cat", 2, ["1999"]), ["a car"]);
await store.delete({ deleteAll: true });
assert.equal(await client.dbSize(), 0);

const shops = new Repository(new Schema("shop", { sells: { type: "text" }, at: { type: "point" } }), client);
await shops.createIndex();
await shops.save({ sells: "shoes", at: { longitude: 10.75, latitude: 59.91 } });
await shops.save({ sells: "coats", at: { longitude: 12.5, latitude: 41.9 } });
const where = (field) => shops.search().where(field);
for (const query of [
  where("at").inRadius((circle) => circle.origin(10.7, 59.9).radius(10).kilometers),
  where("sells").matches("shoe"),
  where("sells").matches("shoos", { fuzzyMatching: true }),
]) {
  assert.deepEqual((await query.return.all()).map((shop) => shop.sells), ["shoes"]);
}
await client.quit();
