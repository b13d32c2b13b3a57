"""A producer and a worker of Dramatiq. Each line of the input is an order, and gets one line of JSON on descriptor 3.

    python3 dramatiq_queue.py host:port patience-in-ms
"""
import itertools
import json
import logging
import os
import sys
import threading

import dramatiq
import redis
from dramatiq.brokers.redis import RedisBroker

broker = RedisBroker(url="redis://" + sys.argv[1])
patience = int(sys.argv[2]) / 1000
numbers = itertools.count()
pending = set()  # the jobs that were added, and have not run
progress = threading.Condition()
report = {"added": 0, "lost": [], "errors": []}
worker = None


class Refusals(logging.Handler):
    """The worker only logs the errors that it gets."""

    def emit(self, record):
        if record.exc_info and isinstance(record.exc_info[1], redis.ResponseError):
            report["errors"].append(str(record.exc_info[1]))


@dramatiq.actor(broker=broker)
def send(number, text):
    with progress:
        pending.discard(number)
        progress.notify()


def add(count):
    for number in itertools.islice(numbers, int(count)):
        pending.add(number)  # the job may run before the reply arrives
        try:
            send.send(number, "x" * 500)
            report["added"] += 1
        except redis.ResponseError as error:
            pending.discard(number)
            report["errors"].append(str(error))


def work():
    global worker
    worker = dramatiq.Worker(broker, worker_threads=4, worker_timeout=50)
    worker.start()


def rest():
    worker.stop()


def settle():
    """A job is lost if it has not run although the worker makes no progress."""
    with progress:
        while pending and progress.wait(patience):
            pass
        report["lost"] += [f"job {number} has not run" for number in pending]
        pending.clear()


logging.getLogger().addHandler(Refusals())
with os.fdopen(3, "w") as reports:
    for line in sys.stdin:
        order, *arguments = line.split()
        {"add": add, "work": work, "rest": rest, "settle": settle}[order](*arguments)
        done, report = report, {"added": 0, "lost": [], "errors": []}
        print(json.dumps(done), file=reports, flush=True)
