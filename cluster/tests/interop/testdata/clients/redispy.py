# A program of redis-py's user: see clients_live_test.go.
import sys
import time

import redis

host, port = sys.argv[1], int(sys.argv[2])
print("version", redis.__version__)
modern = int(redis.__version__.split(".")[0]) >= 5

for proto in (3, 2) if modern else (2,):
    more = {"socket_timeout": 60, "socket_connect_timeout": 60}  # the machine may stop for seconds
    if modern:
        more["protocol"] = proto
    c = redis.Redis(host, port, db=1, client_name="redispy", **more)
    c.flushdb()
    assert c.set("k", "v", ex=60) and c.get("k") == b"v" and c.get("none") is None
    assert c.client_getname() in (b"redispy", "redispy")
    assert c.info()["loading"] == 0

    p = c.pipeline(transaction=False)
    for i in range(5000):
        p.set(f"key:{i}", i)
        p.get(f"key:{i}")
    replies = p.execute()
    assert replies[0::2] == [True] * 5000
    assert replies[1::2] == [str(i).encode() for i in range(5000)]
    print("pipeline", len(replies))

    large = b"0123456789" * (1 << 20)
    c.set("large", large)
    assert c.get("large") == large
    print("large", len(large))
    assert len(list(c.scan_iter("key:*"))) >= 5000

    if proto == 3:
        from redis.cache import CacheConfig

        cached = redis.Redis(host, port, db=1, cache_config=CacheConfig(), **more)
        fresh = 0
        for i in range(100):
            key = f"key:{i}"
            assert cached.get(key) == str(i).encode()
            assert cached.get(key) == str(i).encode()
            c.set(key, "new")
            end = time.monotonic() + 60
            while cached.get(key) != b"new":
                assert time.monotonic() < end, "stale " + key
            fresh += 1
        assert cached.get_cache().size > 0
        print("tracking", fresh)
print("done")
