// Stores pages with the cache handler for Next.js at one address, and revalidates them at another.
import assert from "node:assert/strict";
import createHandler from "@neshca/cache-handler/redis-stack";
import { createClient } from "redis";

const clients = await Promise.all(process.argv.slice(2).map((at) => createClient({ url: `redis://${at}` }).connect()));
const [here, there] = clients.map((client) => createHandler({ client, keyPrefix: "next:", timeoutMs: 60000 }));
const lifespan = { expireAt: Math.floor(Date.now() / 1000) + 3600 };
const store = (path, ...tags) => here.set(path, { tags, lifespan, lastModified: Date.now(), value: { html: path } });
const read = async (path) => (await here.get(path, { implicitTags: [] }))?.value.html;

const posts = Array.from({ length: 250 }, (_, i) => `/blog/${i}`); // the handler searches for 100 at a time
await Promise.all([store("/about", "_N_T_/about"), ...posts.map((path) => store(path, "posts", `_N_T_${path}`))]);
assert.deepEqual(await Promise.all(posts.map(read)), posts);

await there.revalidateTag("posts");
assert.deepEqual((await Promise.all(posts.map(read))).filter(Boolean), []);
assert.equal(await read("/about"), "/about");
await there.revalidateTag("_N_T_/about");
assert.equal(await read("/about"), undefined);

await Promise.all(clients.map((client) => client.quit()));
console.log("done");
