# A Celery worker runs jobs. While it waits for more, all connections are cut. Each job must run.
#
#   python celeryjobs.py host port [jobs]
import os
import subprocess
import sys
import time

import redis
from celery import Celery

host, port, jobs = os.environ.get("JOBS", " ".join((sys.argv + ["75"])[1:4])).split()
url = f"redis://{host}:{port}/0"
app = Celery("celeryjobs", broker=url, backend=url)
app.conf.update(task_acks_late=True, broker_connection_max_retries=None, broker_connection_retry_on_startup=True,
                worker_cancel_long_running_tasks_on_connection_loss=False)
server = redis.Redis(host=host, port=int(port))


@app.task
def job(number):
    server.sadd("ran", number)


if __name__ == "__main__":
    env = dict(os.environ, JOBS=f"{host} {port} {jobs}")
    worker = subprocess.Popen([sys.executable, "-m", "celery", "-A", "celeryjobs", "worker", "-c", "2", "-l", "error"], env=env)
    try:
        sent = 0
        while sent < int(jobs):
            for _ in range(25):
                job.delay(sent)
                sent += 1
            while server.scard("ran") < sent or server.exists("unacked"):
                if worker.poll() is not None:
                    sys.exit("the worker has ended")
                time.sleep(0.01)
            server.client_kill_filter(_type="normal", skipme=True)
            server.client_kill_filter(_type="pubsub", skipme=True)
        print("done")
    finally:
        worker.terminate()
        worker.wait()
