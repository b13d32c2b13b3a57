# An RQ worker runs jobs. While it waits for more, all connections are cut. Each job must run.
#
#   python rqjobs.py host port [jobs]
import os
import subprocess
import sys
import time

import redis

host, port, jobs = os.environ.get("JOBS", " ".join((sys.argv + ["75"])[1:4])).split()
server = redis.Redis(host=host, port=int(port))


def job(number):
    server.sadd("ran", number)


if __name__ == "__main__":
    from rq import Queue
    from rqjobs import job  # not __main__, which the worker does not have

    env = dict(os.environ, JOBS=f"{host} {port} {jobs}", PYTHONPATH=".")
    worker = subprocess.Popen([sys.executable, "-m", "rq.cli", "worker", "--quiet", "-u", f"redis://{host}:{port}"], env=env)
    try:
        sent = 0
        while sent < int(jobs):
            for _ in range(25):
                Queue(connection=server).enqueue(job, sent)
                sent += 1
            while server.scard("ran") < sent or not any("b" in c["flags"] for c in server.client_list()):
                if worker.poll() is not None:
                    sys.exit("the worker has ended")
                time.sleep(0.01)
            server.client_kill_filter(_type="normal", skipme=True)
            server.client_kill_filter(_type="pubsub", skipme=True)
        print("done")
    finally:
        worker.kill()  # while it connects again, it may take SIGTERM for later, and wait for minutes
        worker.wait()
