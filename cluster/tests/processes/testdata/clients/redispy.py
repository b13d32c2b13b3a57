# A program of redis-py's user in a cluster: see clients_test.go.
import sys
import time

from redis.cluster import RedisCluster


def wait_for(wanted, count):
    """Counts until the result is right, because it can lack the keys of a shard whose lead moves."""
    last = time.time() + 60
    while (n := count()) != wanted:
        assert time.time() < last, n
        time.sleep(0.1)


host, port = sys.argv[1].split(":")
c = RedisCluster(host=host, port=int(port), socket_timeout=60, socket_connect_timeout=60)  # the machine may stop for seconds
p = c.pipeline()
for i in range(5000):
    p.set(f"key:{i}", i)
    p.get(f"key:{i}")
replies = p.execute()
assert replies[0::2] == [True] * 5000
assert replies[1::2] == [str(i).encode() for i in range(5000)]
assert c.mset({"{t}a": 1, "{t}b": 2}) and c.mget("{t}a", "{t}b") == [b"1", b"2"]
large = b"0123456789" * (1 << 20)
c.set("{t}a", large)
assert c.get("{t}a") == large
wait_for(5002, lambda: c.dbsize(target_nodes=RedisCluster.PRIMARIES))
wait_for(5000, lambda: len(c.keys("key:*", target_nodes=RedisCluster.PRIMARIES)))
wait_for(5000, lambda: len(list(c.scan_iter("key:*", target_nodes=RedisCluster.PRIMARIES))))
print("done")
