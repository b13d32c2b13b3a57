# This program calls the lock of redis-py and the queue of dramatiq in random order, and the scripts of Spring with random arguments. The
# directory contains the packages of Spring.
#
#   python pythonscripts.py host port [calls]
import glob
import random
import re
import sys
import textwrap
import time
import zipfile

import dramatiq
import redis
from dramatiq.brokers.redis import RedisBroker
from dramatiq.common import dq_name

server = redis.Redis(host=sys.argv[1], port=int(sys.argv[2]), protocol=2)
calls = int((sys.argv + ["1500"])[3])
random.seed(1)

# redis-py
locks = [server.lock(name, timeout=0.05, blocking=False, thread_local=False) for name in "aabbc"]


def lock():
    held = random.choice(locks)
    random.choice([held.acquire, held.acquire, held.release, held.reacquire, lambda: held.extend(random.random(), replace_ttl=random.random() < 0.5)])()


# dramatiq
broker = RedisBroker(client=server, middleware=[], maintenance_chance=100_000, heartbeat_timeout=50, dead_message_ttl=60)
workers = [broker, RedisBroker(client=server, middleware=[], maintenance_chance=100_000, heartbeat_timeout=50, dead_message_ttl=60)]
names = ["default", "other"]
for worker in workers:
    for name in names:
        worker.declare_queue(name)
taken = []


def queue():
    worker, name = random.choice(workers), random.choice(names)
    delayed = random.choice([name, name, dq_name(name)])
    message = random.choice(taken) if taken else (name, "none")
    random.choice(
        [
            lambda: worker.enqueue(dramatiq.Message(name, "task", (1, "ü"), {}, {}), delay=random.choice([None, None, 10])),
            lambda: taken.extend((delayed, dramatiq.Message.decode(m).options["redis_message_id"]) for m in worker.do_fetch(delayed, random.randint(1, 5)) if m),
            lambda: worker.do_ack(*message),
            lambda: worker.do_nack(*message),
            lambda: worker.do_requeue(*message),
            lambda: worker.do_qsize(name),
            lambda: random.random() < 0.05 and worker.flush(name),
        ]
    )()
    del taken[:-20]


# Spring Gateway and Spring Integration
with zipfile.ZipFile(glob.glob("spring-cloud-gateway-server*.jar")[0]) as jar:
    limit = server.register_script(jar.read("META-INF/scripts/request_rate_limiter.lua"))
with zipfile.ZipFile(glob.glob("spring-integration-redis*.jar")[0]) as jar:
    source = jar.read("org/springframework/integration/redis/util/RedisLockRegistry.java").decode()
registry = [server.register_script(textwrap.dedent(text)) for text in re.findall(r'"""\n(.*?redis\.call.*?)"""', source, re.S)]
assert len(registry) == 4, len(registry)


def spring():
    rate = random.choice([1, 3, 10, 0.5])
    limit(keys=["request_rate_limiter.{a}.tokens", "request_rate_limiter.{a}.timestamp"], args=[rate, random.choice([1, 5, 20]), random.choice(["", int(time.time())]), random.choice([1, 1, 2, 0])])
    random.choice(registry)(keys=["registry:" + random.choice("ab")], args=[random.choice("xy"), random.choice([10, 50])])


refused = 0
for _ in range(calls):
    try:
        random.choice([lock, queue, queue, spring])()
    except redis.RedisError:
        refused += 1
print("calls", calls, "refused", refused)
print("done")
