"""RedisVL: its semantic cache, and the indexes on which the other libraries build."""
from redisvl.extensions.cache.llm import SemanticCache
from redisvl.extensions.message_history import SemanticMessageHistory
from redisvl.index import AsyncSearchIndex, SearchIndex
from redisvl.query import CountQuery, FilterQuery, VectorQuery, VectorRangeQuery
from redisvl.query.filter import Num, Tag, Text
from redisvl.redis.utils import array_to_buffer
from redisvl.schema import IndexSchema
from redisvl.utils.vectorize import CustomVectorizer

import server


async def embed_async(text, **_):
    return server.embed(text)


VECTORIZER = CustomVectorizer(embed=server.embed, aembed=embed_async)
FIELDS = [{"name": "user", "type": "tag"}, {"name": "price", "type": "numeric"}]


def responses(hits):
    return [hit["response"] for hit in hits]


class Cache(server.Test):
    def open(self, **options):
        return SemanticCache(**{"name": "answers", "vectorizer": VECTORIZER, "filterable_fields": FIELDS, **server.connection(), **options})

    def test_similar_prompts_hit(self):
        cache = self.open()
        self.assertEqual(cache.check("a cat"), [])
        key = cache.store("Why do cats purr?", "They are content.", metadata={"model": "m"})
        cache.store("Why do dogs bark?", "They are alert.")
        hit, = cache.check("Does a kitten purr?")
        self.assertEqual((hit["key"], hit["response"], hit["metadata"]), (key, "They are content.", {"model": "m"}))
        self.assertAlmostEqual(hit["vector_distance"], 0, places=5)
        self.assertEqual(cache.check("Which car is fast?"), [])
        self.assertEqual(responses(cache.check("dog dog cat", num_results=5, distance_threshold=0.9)), ["They are alert.", "They are content."])

    def test_filters_separate_users(self):
        cache = self.open()
        for user, price in (("ann@example.com", 1), ("bob b-2", 2.5), ("zoë", 7)):
            cache.store("cat", user, filters={"user": user, "price": price})
        for condition, want in ((Tag("user") == "ann@example.com", ["ann@example.com"]), (Tag("user") == "ann", []),
                                ((Tag("user") != "zoë") & (Num("price") > 1), ["bob b-2"]),
                                ((Num("price") >= 7) | (Tag("user") == ["bob b-2", "nobody"]), ["bob b-2", "zoë"])):
            with self.subTest(str(condition)):
                self.assertEqual(sorted(responses(cache.check("cat", num_results=5, filter_expression=condition))), want)

    def test_entries_change_expire_and_are_dropped(self):
        cache = self.open(ttl=1000)
        cat, dog, _ = (cache.store(prompt, "old") for prompt in ("cat", "dog", "fish"))
        cache.update(cat, response="new", user="ann")
        self.redis.expire(cat, 100)
        self.assertEqual(responses(cache.check("cat", filter_expression=Tag("user") == "ann")), ["new"])
        self.assertGreater(self.redis.ttl(cat), 100, "a hit renews the deadline")
        self.expire(cat)
        cache.drop(keys=[dog])
        self.assertEqual(responses(cache.check("cat", num_results=5, distance_threshold=2)), ["old"])
        cache.clear()
        self.assertEqual((cache.check("fish"), self.indexes()), ([], ["answers"]))

    def test_a_second_start_finds_the_index(self):
        self.open().store("cat", "purr")
        self.assertEqual(responses(self.open().check("cat")), ["purr"])
        self.assertRaisesRegex(ValueError, "schema does not match", self.open, filterable_fields=[])
        cache = self.open(filterable_fields=[], overwrite=True)
        self.assertEqual(responses(cache.check("cat")), ["purr"])
        cache.delete()
        self.assertEqual((self.keys(), self.indexes()), ([], []))

    @server.needs_plain_client
    async def test_async_methods(self):
        cache = self.open(redis_client=None, redis_url=server.URL, ttl=1000)
        key = await cache.astore("cat", "purr", filters={"user": "ann"})
        self.assertEqual(responses(await cache.acheck("kitten", filter_expression=Tag("user") == "ann")), ["purr"])
        await cache.adrop(keys=[key])
        self.assertEqual(await cache.acheck("kitten"), [])
        await cache.adelete()
        await cache.adisconnect()
        self.assertEqual(self.indexes(), [])

    def test_the_history_finds_relevant_messages(self):
        history = SemanticMessageHistory("talk", session_tag="s-1", vectorizer=VECTORIZER, **server.connection())
        history.store("My cat is ill", "Ask a vet")
        history.store("My car is slow", "Ask a garage")
        history.add_message({"role": "user", "content": "Another cat"}, session_tag="s-2")
        self.assertEqual(history.get_relevant("kitten", as_text=True), ["My cat is ill"])
        self.assertEqual(history.get_recent(top_k=2, as_text=True), ["My car is slow", "Ask a garage"])


def schema(storage):
    return IndexSchema.from_dict({"index": {"name": "pets", "prefix": "pet", "storage_type": storage}, "fields": [
        {"name": "kind", "type": "tag", "attrs": {"separator": ";", "case_sensitive": True}},
        {"name": "about", "type": "text", "attrs": {"no_stem": True, "weight": 2}},
        {"name": "age", "type": "numeric", "attrs": {"sortable": True}},
        {"name": "v", "type": "vector", "attrs": {"dims": 2, "algorithm": "hnsw", "distance_metric": "l2", "datatype": "float32"}}]})


class HashIndex(server.Test):
    storage = "hash"
    count = 600  # more than one batch of SearchIndex.clear

    def setUp(self):
        super().setUp()
        self.index = SearchIndex(schema(self.storage), **server.connection())
        self.index.create()
        self.index.load([self.pet(n) for n in range(self.count)], id_field="age")

    def pet(self, n):
        vector = [n, 0.5] if self.storage == "json" else array_to_buffer([n, 0.5], "float32")
        return {"kind": ["Cat", "Dog;big dog", "cat"][n % 3], "about": f"likes {'warm milk' if n % 2 else 'milk, warm'}", "age": n, "v": vector}

    def ages(self, results):
        return [int(result["age"]) for result in results]

    def test_filters_equal_a_scan(self):
        for condition, matches in ((Tag("kind") == "Cat", lambda n: n % 3 == 0), (Tag("kind") != "big dog", lambda n: n % 3 != 1),
                                   (Tag("kind") % "big*", lambda n: n % 3 == 1), (Text("about") == "warm milk", lambda n: n % 2 == 1),
                                   (Text("about") != "warm milk", lambda n: n % 2 == 0), (Text("about") % "mil* warm", lambda n: True),
                                   (Num("age").between(5, 9, "right") | (Num("age") > 590), lambda n: 5 < n <= 9 or n > 590)):
            with self.subTest(str(condition)):
                want = [n for n in range(self.count) if matches(n)]
                pages = self.index.paginate(FilterQuery(condition, return_fields=["age"], sort_by="age"), page_size=170)
                self.assertEqual([age for page in pages for age in self.ages(page)], want)
                self.assertEqual(self.index.query(CountQuery(condition)), len(want))

    def test_nearest_vectors_and_ranges(self):
        near = self.index.query(VectorQuery([100.25, 0.5], "v", ["age"], Tag("kind") == "Cat", num_results=3, ef_runtime=50))
        self.assertEqual([(int(r["age"]), float(r["vector_distance"])) for r in near], [(99, 1.5625), (102, 3.0625), (96, 18.0625)])
        within = VectorRangeQuery([7.25, 0.5], "v", ["age"], Num("age") != 8, distance_threshold=4, epsilon=0.01)
        self.assertEqual(self.ages(self.index.query(within)), [7, 6, 9])

    def test_searches_in_a_pipeline(self):
        batch = self.index.batch_query([FilterQuery(Num("age") == n, return_fields=["age"]) for n in (3, -1, 5)])
        self.assertEqual([self.ages(results) for results in batch], [[3], [], [5]])

    def test_the_schema_is_read_back_and_documents_are_deleted(self):
        again = SearchIndex.from_existing("pets", **server.connection())
        self.assertEqual(again.schema.to_dict(), self.index.schema.to_dict())
        self.assertEqual(int(again.info()["num_docs"]), self.count)
        self.assertEqual(again.drop_by_filter(Num("age") < 10).processed, 10)
        self.assertEqual(again.clear(), self.count - 10)
        self.assertEqual((self.keys(), again.exists()), ([], True))

    async def test_async_index(self):
        index = AsyncSearchIndex(schema(self.storage), **await server.async_connection())
        await index.create(overwrite=True)
        await index.load([self.pet(1000)], id_field="age")
        self.assertEqual(self.ages(await index.query(VectorQuery([900, 0], "v", ["age"], num_results=2))), [1000, self.count - 1])
        await index.delete()
        await index.disconnect()
        self.assertEqual((self.keys(), self.indexes()), ([], []))


class JSONIndex(HashIndex):
    storage = "json"
