# redis-py asks Sentinels for the master, and adds numbers to a set until it is killed. It prints those that were acknowledged.
# A single address is that of a load balancer.
#
#   python sentinel.py key sentinel...
import itertools
import sys
import time

import redis

key, *addresses = sys.argv[1:]
servers = [(host, int(port)) for host, port in (a.split(":") for a in addresses)]
master = redis.Redis(*servers[0]) if len(servers) == 1 else redis.Sentinel(servers).master_for("mymaster")
for number in itertools.count():
    try:
        master.sadd(key, number)
        print("wrote", number, flush=True)
    except (redis.ConnectionError, redis.TimeoutError) as error:
        print(error, flush=True)
    time.sleep(0.02)
