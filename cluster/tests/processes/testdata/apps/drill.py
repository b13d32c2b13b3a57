# redis-py in the drill of a sharded cluster: see clientdrill_test.go.
import os
import sys
import threading
import time

from redis.cluster import RedisCluster

NAME = "redis-py"
KEYS = [f"{NAME}:{i}" for i in range(24)]
host, port = sys.argv[1].split(":")
c = RedisCluster(host=host, port=int(port))
counts, heard = dict.fromkeys(KEYS, 0), dict.fromkeys(KEYS, 0)


def say(*words):
    os.write(1, (" ".join(map(str, words)) + "\n").encode())


def now():
    return int(time.time() * 1000)


def listen():
    """Subscribes anew after an error, because a PubSub only ever connects to one node."""
    while True:
        try:
            with c.pubsub(ignore_subscribe_messages=True) as p:
                p.subscribe(*KEYS)
                for m in p.listen():
                    heard[m["channel"].decode()] = int(m["data"])
        except Exception as e:
            say("error", NAME, repr(e))
            time.sleep(0.4)


threading.Thread(target=listen, daemon=True).start()
while True:
    began = now()
    try:
        for key in KEYS:
            n = c.incr(key)
            if n <= counts[key] or int(c.get(key)) < n:
                say("wrong", NAME, key)
            counts[key] = n
            c.publish(key, began)
        say("round", NAME, began, now(), min(heard.values()))
    except Exception as e:
        say("error", NAME, repr(e))
    time.sleep(0.4)
