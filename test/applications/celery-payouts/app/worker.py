"""This program runs a worker of Celery, and ends it if it stops consuming."""
import logging
import os
import threading
import time
from pathlib import Path

from celery.signals import task_prerun, worker_ready
from redis import RedisError

import tasks  # The import registers the task.
from broker import QUEUE, celery, valkey

READY = Path("/dev/shm/worker-ready")
progress = threading.Event()


@task_prerun.connect
def note_progress(**_):
    progress.set()


def watch():
    stalled = 0
    while stalled < 4:
        progress.clear()
        time.sleep(2)
        try:
            stalled = stalled + 1 if not progress.is_set() and valkey.llen(QUEUE) else 0
        except RedisError:
            stalled = 0
    logging.error("The worker ends, because it has taken none of the waiting tasks for 8 s.")
    os._exit(1)


@worker_ready.connect
def start_watching(**_):
    READY.touch()
    threading.Thread(target=watch, daemon=True).start()


READY.unlink(missing_ok=True)
celery.worker_main(
    ["--quiet", "worker", "--pool=threads", "--concurrency=6", "--without-gossip", "--without-mingle", "--without-heartbeat"]
)
