"""This program runs a worker of Dramatiq, and ends if one of its threads has died."""
import sys
import time

from dramatiq import Worker

import actors  # The import registers the actors.
from store import broker

worker = Worker(broker, worker_threads=6, worker_timeout=300)
worker.start()

# A consumer of Dramatiq dies if Valkey fails while it hands its delayed messages back.
while all(thread.is_alive() for thread in [*worker.consumers.values(), *worker.workers]):
    time.sleep(0.5)
sys.exit("The worker ends, because one of its threads has died.")
