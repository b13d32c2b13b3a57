# redis-py asks Sentinels for the master, and adds numbers to a set until it is killed. It prints those that were acknowledged.
# A single address is that of a load balancer. The variable ADVISED adds the settings of clients.md.
#
#   python sentinel.py key sentinel...
import itertools
import os
import sys
import time

import redis

key, *addresses = sys.argv[1:]
servers = [(host, int(port)) for host, port in (a.split(":") for a in addresses)]
if len(servers) == 1:
    master = redis.Redis(*servers[0])
elif "ADVISED" in os.environ:
    sentinel = redis.Sentinel(servers, sentinel_kwargs={"socket_timeout": 1, "socket_connect_timeout": 1, "retry": None})
    master = sentinel.master_for("mymaster", socket_timeout=3)
else:
    master = redis.Sentinel(servers).master_for("mymaster")
for number in itertools.count():
    try:
        master.sadd(key, number)
        print("wrote", number, flush=True)
    except (redis.ConnectionError, redis.TimeoutError, redis.exceptions.ClusterDownError) as error:
        print("failed", error, flush=True)
    except redis.ResponseError as error:
        if not str(error).startswith("UNKNOWN"):
            raise
        print("failed", error, flush=True)
    time.sleep(0.02)
