"""Runs a worker of RQ, and a new one whenever that has given up after an error of Valkey."""
import time

from redis import RedisError
from rq import SimpleWorker

from shared import queue


class Worker(SimpleWorker):
    is_stopping = False

    def handle_warm_shutdown_request(self):
        Worker.is_stopping = True


while not Worker.is_stopping:
    try:
        # A short time to live makes the worker ask for a job every second, so that it soon notices a dead connection.
        Worker([queue], connection=queue.connection, worker_ttl=16).work(logging_level="WARNING")
    except RedisError as error:
        print(f"the worker has failed: {error!r}")
    time.sleep(0.5)
