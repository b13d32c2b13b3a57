"""LangGraph's savers of checkpoints, with real graphs, and its store."""
import operator
from typing import Annotated, TypedDict

from langgraph.checkpoint.redis import AsyncRedisSaver, RedisSaver, ShallowRedisSaver
from langgraph.graph import START, StateGraph
from langgraph.store.redis import RedisStore
from langgraph.types import Command, interrupt

import server


class State(TypedDict):
    steps: Annotated[list, operator.add]


def ask(_):
    return {"steps": [interrupt("Go on?")]}


def graph(saver, review=ask):
    """Returns a graph that stops for a person's answer."""
    nodes = StateGraph(State).add_node("plan", lambda _: {"steps": ["plan 🐈"]}).add_node("review", review)
    return nodes.add_edge(START, "plan").add_edge("plan", "review").compile(checkpointer=saver)


def thread(name):
    return {"configurable": {"thread_id": name}}


ANN, BOB = thread("user-1:ann@example.com"), thread("user-1")
IN_ORDER = {"durability": "sync"}  # otherwise the library's threads store a checkpoint and its writes in any order
DONE = ["start", "plan 🐈", "yes"]


class Savers(server.Test):
    def open(self, kind=RedisSaver, **options):
        saver = kind(**server.connection(), **options)
        saver.setup()
        return saver

    def complete(self, config, kind=RedisSaver, **options):
        """Runs the graph to its interrupt. Another saver resumes it, as after a restart."""
        stopped = graph(self.open(kind, **options)).invoke({"steps": ["start"]}, config, **IN_ORDER)
        self.assertEqual(stopped["__interrupt__"][0].value, "Go on?")
        saver = self.open(kind, **options)
        self.assertEqual(graph(saver).get_state(config).next, ("review",))
        self.assertEqual(graph(saver).invoke(Command(resume="yes"), config, **IN_ORDER)["steps"], DONE)
        return saver

    def test_the_history_is_listed_and_forked(self):
        self.complete(BOB)
        app = graph(self.complete(ANN))
        history = list(app.get_state_history(ANN))
        self.assertEqual([(s.metadata["step"], s.values["steps"]) for s in history], [(2, DONE), (1, DONE[:2]), (0, DONE[:1]), (-1, [])])
        self.assertEqual([task.result for task in history[2].tasks], [{"steps": ["plan 🐈"]}], "the writes of a step")
        steps = lambda **options: [s.metadata["step"] for s in app.get_state_history(ANN, **options)]
        self.assertEqual([steps(limit=2), steps(filter={"source": "input"}), steps(filter={"step": 1})], [[2, 1], [-1], [1]])
        app.update_state(history[2].config, {"steps": ["other plan"]}, as_node="plan")
        self.assertEqual(app.get_state(ANN).values["steps"], ["start", "other plan"])
        self.assertEqual(app.get_state(BOB).values["steps"], DONE)

    def test_a_subgraph_is_resumed(self):
        inner = graph(None)
        app = graph(self.open(), review=lambda _: inner.invoke({"steps": []}))
        app.invoke({"steps": ["start"]}, ANN, **IN_ORDER)
        stopped = app.get_state(ANN, subgraphs=True).tasks[0].state
        self.assertEqual([s.metadata["step"] for s in app.checkpointer.list(stopped.config)], [1])
        self.assertEqual(app.invoke(Command(resume="yes"), ANN, **IN_ORDER)["steps"], ["start", "plan 🐈", "plan 🐈", "yes"])

    def test_threads_are_pruned_and_deleted(self):
        self.complete(BOB)
        keys = self.keys()
        saver = self.complete(ANN)
        saver.prune([ANN["configurable"]["thread_id"]])
        self.assertEqual([s.values["steps"] for s in graph(saver).get_state_history(ANN)], [DONE])
        saver.delete_thread(ANN["configurable"]["thread_id"])
        self.assertIsNone(saver.get_tuple(ANN))
        self.assertEqual(self.keys(), keys)

    def test_checkpoints_expire(self):
        saver = self.complete(ANN, ttl={"default_ttl": 60, "refresh_on_read": True})
        self.expire(*self.keys("checkpoint:*"))
        self.assertEqual((saver.get_tuple(ANN), list(saver.list(ANN))), (None, []))

    def test_the_shallow_saver_keeps_one_checkpoint(self):
        saver = self.complete(BOB, ShallowRedisSaver)
        self.assertEqual([s.values["steps"] for s in graph(saver).get_state_history(BOB)], [DONE])

    async def test_async_saver(self):
        async with AsyncRedisSaver(**await server.async_connection()) as saver:
            app = graph(saver)
            await app.ainvoke({"steps": ["start"]}, ANN, **IN_ORDER)
            self.assertEqual((await app.ainvoke(Command(resume="yes"), ANN, **IN_ORDER))["steps"], DONE)
            self.assertEqual([s.metadata["step"] async for s in app.aget_state_history(ANN)], [2, 1, 0, -1])
            await saver.adelete_thread(ANN["configurable"]["thread_id"])
            self.assertIsNone(await saver.aget_tuple(ANN))


INDEX = {"dims": server.DIMENSIONS, "embed": lambda texts: [server.embed(text) for text in texts], "fields": ["text"]}
NOTES, LIKES, OTHER = ("users", "u-1", "notes"), ("users", "u-1", "likes"), ("users", "u-2", "notes")


def keys(items):
    return [item.key for item in items]


class Store(server.Test):
    """AsyncRedisStore is not tested: with this release of RedisVL its constructor fails before it sends a command."""

    def open(self, **options):
        store = RedisStore(server.client(), **options)
        store.setup()
        return store

    def test_namespaces_stay_apart(self):
        store, spaces = self.open(), [NOTES, LIKES, OTHER, ("users",), ("a",), ("the",), ("123",)]
        for value in ("old", "new"):
            for space in spaces:
                store.put(space, "key: 1", {"value": value, "space": list(space)})
        self.assertEqual([store.get(space, "key: 1").value for space in spaces], [{"value": "new", "space": list(space)} for space in spaces])
        self.assertEqual(store.list_namespaces(), sorted(spaces))
        self.assertEqual(store.list_namespaces(prefix=("users", "u-1")), [LIKES, NOTES])
        self.assertEqual(store.list_namespaces(suffix=("notes",)), [NOTES, OTHER])
        store.delete(("a",), "key: 1")
        self.assertIsNone(store.get(("a",), "key: 1"))
        self.assertEqual(len(self.keys()), len(spaces) - 1)

    def test_pages_cover_a_namespace(self):
        store = self.open()
        for n in range(25):
            store.put(NOTES if n % 2 else LIKES, str(n), {"n": n})
        store.put(OTHER, "other", {"n": 3})
        pages = [keys(store.search(("users", "u-1"), limit=10, offset=offset)) for offset in (0, 10, 20)]
        self.assertCountEqual(sum(pages, []), map(str, range(25)))
        self.assertEqual(keys(store.search(NOTES, filter={"n": 3}, limit=50)), ["3"])

    def test_similar_items_are_found_until_they_expire(self):
        store = self.open(index=INDEX)
        store.put(NOTES, "brief", {"text": "My cat"}, ttl=60)
        brief = self.keys()
        for space, key, text in ((NOTES, "both", "Cats and dogs"), (LIKES, "car", "A truck"), (OTHER, "other", "A cat")):
            store.put(space, key, {"text": text})
        found = store.search(("users", "u-1"), query="kitten")
        self.assertEqual(keys(found), ["brief", "both", "car"])
        self.assertAlmostEqual(found[0].score, 1, places=5)
        self.expire(*brief)
        store.put(LIKES, "car", {"text": "A kitten"})
        self.assertEqual(keys(store.search(("users", "u-1"), query="kitten")), ["car", "both"])
