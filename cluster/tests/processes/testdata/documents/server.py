"""The server under test, and the embeddings that all tests share.

DUVA_URL names the server. The tests delete all its keys and indexes. DUVA_CLIENT is the way to connect:

    resp2     RESP2. Libraries that take a URL get it, and make their own client
    default   a client with the defaults of redis-py, which speaks RESP3
    cluster   the cluster client of redis-py
"""
import os
import re
import time
import unittest

import redis
import redis.asyncio

URL = os.environ["DUVA_URL"]
WAY = os.environ["DUVA_CLIENT"]
CLUSTER = WAY == "cluster"
OPTIONS = {} if WAY == "default" else {"protocol": 2}

os.environ["LANGSMITH_TRACING"] = os.environ["LANGCHAIN_TRACING_V2"] = "false"


def client(**options):
    return (redis.RedisCluster if CLUSTER else redis.Redis).from_url(URL, **{**OPTIONS, **options})


def connection():
    """Returns the arguments with which a library connects."""
    return {"redis_url": URL} if WAY == "resp2" else {"redis_client": client()}


async def async_connection():
    if WAY == "resp2":
        return connection()
    return {"redis_client": await (redis.asyncio.RedisCluster if CLUSTER else redis.asyncio.Redis).from_url(URL, **OPTIONS)}


def needs_plain_client(test):
    """Marks the tests of a library, or a part of it, that cannot use a cluster client."""
    return unittest.skipIf(CLUSTER, "it needs a client that takes all nodes for one server")(test)


TOPICS = [{"cat", "cats", "kitten"}, {"dog", "dogs", "puppy"}, {"fish", "salmon"}, {"car", "cars", "truck"}]
DIMENSIONS = len(TOPICS) + 1


def embed(text, **_):
    """Counts the words of each topic. The last element is constant, so that no vector is zero."""
    words = re.findall(r"\w+", text.lower())
    return [float(sum(word in topic for word in words)) for topic in TOPICS] + [0.125]


class Test(unittest.IsolatedAsyncioTestCase):
    """A test that begins with an empty server."""

    maxDiff = None

    def setUp(self):
        self.redis = client()
        self.addCleanup(self.redis.close)
        for name in self.indexes():
            self.redis.ft(name).dropindex()
        self.redis.flushall()

    def indexes(self):
        target = {"target_nodes": redis.RedisCluster.RANDOM} if CLUSTER else {}
        return sorted(name.decode() for name in self.redis.execute_command("FT._LIST", **target))

    def keys(self, pattern="*"):
        return sorted(key.decode() for key in self.redis.scan_iter(match=pattern, count=1000))

    def expire(self, *keys):
        """Moves the deadlines of keys, which must have one, and waits until they have passed."""
        self.assertTrue(keys)
        for key in keys:
            self.assertGreater(self.redis.pttl(key), 0, key)
            self.redis.pexpire(key, 2)
        end = time.monotonic() + 60
        while any(self.redis.exists(key) for key in keys):
            self.assertLess(time.monotonic(), end, "the keys do not expire")
