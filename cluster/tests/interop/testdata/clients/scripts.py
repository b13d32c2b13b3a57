# The lock of redis-py, and scripts that it registers.
#
#   python scripts.py host port
import sys
import threading

import redis
from redis.exceptions import LockNotOwnedError

server = redis.Redis(host=sys.argv[1], port=int(sys.argv[2]))

# Each thread changes a number without a transaction, under the lock.
server.set("number", 0)


def work():
    for _ in range(50):
        with server.lock("lock", timeout=60, sleep=0.001):
            server.set("number", int(server.get("number")) + 1)


threads = [threading.Thread(target=work) for _ in range(4)]
for t in threads:
    t.start()
for t in threads:
    t.join()
assert server.get("number") == b"200", server.get("number")

lock = server.lock("other", timeout=60)
assert lock.acquire()
assert lock.extend(60) and lock.reacquire() and 60_000 < server.pttl("other") + 60_000 <= 120_000
assert not server.lock("other", timeout=60).acquire(blocking=False)
server.set("other", "stolen")
try:
    lock.release()
    sys.exit("a lock of another client was released")
except LockNotOwnedError:
    pass

# A registered script is sent again if the server does not know it.
add = server.register_script("return redis.call('INCRBY', KEYS[1], ARGV[1])")
assert add(keys=["sum"], args=[3]) == 3
server.script_flush()
assert add(keys=["sum"], args=[4]) == 7
server.script_flush()
pipe = server.pipeline()
add(keys=["sum"], args=[1], client=pipe)
pipe.get("sum")
assert pipe.execute() == [8, b"8"]
print("done")
