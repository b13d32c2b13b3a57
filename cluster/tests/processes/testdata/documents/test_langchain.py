"""LangChain's caches, vector store and history of messages."""
from langchain_core.embeddings import Embeddings
from langchain_core.language_models import FakeListChatModel
from langchain_core.messages import AIMessage, HumanMessage
from langchain_redis import RedisCache, RedisChatMessageHistory, RedisSemanticCache, RedisVectorStore
from redisvl.query.filter import Num, Tag

import server


class Topics(Embeddings):
    def embed_documents(self, texts):
        return [server.embed(text) for text in texts]

    def embed_query(self, text):
        return server.embed(text)


def model(cache):
    """Returns a function that asks a model, which numbers its answers."""
    chat = FakeListChatModel(responses=[str(n) for n in range(1, 9)], cache=cache)
    return lambda prompt: chat.invoke(prompt).content


class Caches(server.Test):
    @server.needs_plain_client
    def test_equal_prompts_hit(self):
        cache = RedisCache(ttl=1000, **server.connection())
        ask = model(cache)
        self.assertEqual([ask('a "cat"\n'), ask("a cat"), ask('a "cat"\n')], ["1", "2", "1"])
        self.expire(*self.keys())
        self.assertEqual([ask("a cat"), ask("a cat")], ["3", "3"])
        cache.clear()
        self.assertEqual(self.keys(), [])

    def test_similar_prompts_hit(self):
        cache = RedisSemanticCache(Topics(), **server.connection())
        ask = model(cache)
        self.assertEqual([ask("a cat"), ask("a dog"), ask("my kitten")], ["1", "2", "1"])
        self.assertEqual(model(RedisSemanticCache(Topics(), **server.connection()))("a puppy"), "2")
        cache.clear()
        self.assertEqual(ask("a cat"), "3")


TEXTS = {"cat": "A cat sleeps", "both": "A cat and a dog", "dog": "A dog runs", "car": "The car is red"}


def contents(documents):
    return [document.page_content for document in documents]


@server.needs_plain_client
class HashVectors(server.Test):
    storage = "hash"

    def open(self, name="my-docs:v1", **options):
        fields = [{"name": "kind", "type": "tag"}, {"name": "year", "type": "numeric"}]
        return RedisVectorStore(Topics(), index_name=name, storage_type=self.storage, metadata_schema=fields, **server.connection(), **options)

    def setUp(self):
        super().setUp()
        self.store = self.open()
        self.store.add_texts(TEXTS.values(), [{"kind": kind, "year": 2000 + n} for n, kind in enumerate(TEXTS)], ids=list(TEXTS))

    def test_similar_texts_are_found(self):
        (first, distance), (second, _) = self.store.similarity_search_with_score("kitten", k=2)
        self.assertEqual((first.page_content, first.metadata["kind"], second.page_content), (TEXTS["cat"], "cat", TEXTS["both"]))
        self.assertAlmostEqual(distance, 0, places=5)
        self.assertEqual(contents(self.store.similarity_search("kitten", distance_threshold=0.5)), [TEXTS["cat"], TEXTS["both"]])
        self.assertEqual(contents(self.store.similarity_search("kitten", k=2, sort_by="year")), [TEXTS["cat"], TEXTS["both"]])
        self.assertEqual(contents(self.store.as_retriever(search_kwargs={"k": 1}).invoke("truck")), [TEXTS["car"]])
        diverse = self.store.max_marginal_relevance_search("cat cat truck", k=2, lambda_mult=0.3)
        self.assertEqual(contents(diverse), [TEXTS["cat"], TEXTS["car"]])

    def test_filters(self):
        condition = (Tag("kind") == ["dog", "car", "cat"]) & (Num("year") > 2000)
        self.assertEqual(contents(self.store.similarity_search("cat cat puppy", filter=condition)), [TEXTS["dog"], TEXTS["car"]])

    def test_texts_are_replaced_deleted_and_expire(self):
        self.store.add_texts(["A salmon"], ids=["cat"])
        self.assertTrue(self.store.delete(["both"]))
        self.assertEqual(contents(self.store.get_by_ids(["cat", "both"])), ["A salmon"])
        self.open(ttl=1000).add_texts(["A short fish"], ids=["brief"])
        self.expire("my-docs:v1:brief")
        self.assertEqual(contents(self.store.similarity_search("fish", distance_threshold=0.5)), ["A salmon"])

    def test_stores_with_one_prefix_stay_apart(self):
        other = self.open("other", key_prefix="my-docs:v1")
        other.add_texts(["Another cat"])
        self.assertEqual(contents(other.similarity_search("cat")), ["Another cat"])
        self.assertCountEqual(contents(self.store.similarity_search("cat", k=9)), TEXTS.values())

    async def test_an_existing_index_is_opened(self):
        store = RedisVectorStore.from_existing_index("my-docs:v1", Topics(), storage_type=self.storage, **server.connection())
        self.assertEqual(contents(await store.asimilarity_search("puppy", k=1)), [TEXTS["dog"]])


class JSONVectors(HashVectors):
    storage = "json"


class History(server.Test):
    def open(self, session, **options):
        # With a client in RESP3 the library fails on the reply to FT.INFO, whose index_definition is a map there, as in Redis.
        connection = {"redis_client": server.client()} if server.CLUSTER else {"redis_url": server.URL + "?protocol=2"}
        return RedisChatMessageHistory(session, **connection, **options)

    def test_sessions_keep_their_messages_in_order(self):
        ann, bob = self.open("user-1:ann"), self.open("user-1", ttl=1000)
        messages = [kind(f'Message {n}: "naïve" cats.') for n in range(30) for kind in (HumanMessage, AIMessage)]
        ann.add_messages(messages)
        keys = self.keys()
        bob.add_user_message("Tell me of cats, please")
        bob.add_ai_message("Dogs are better")
        self.assertEqual([(m.type, m.content) for m in ann.messages], [(m.type, m.content) for m in messages])
        self.assertEqual((len(ann), len(bob)), (60, 2))
        self.assertEqual([found["content"] for found in bob.search_messages("Cats or fish?")], ["Tell me of cats, please"])
        self.expire(*set(self.keys()) - set(keys))
        self.assertEqual(bob.messages, [])
        self.open("user-1:ann", overwrite_index=True).clear()
        self.assertEqual(self.keys(), [])
