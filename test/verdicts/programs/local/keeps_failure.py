"""Wrong: it starts a job anew after its last try, and keeps the failed one as open work. retrying.py describes the
variants. The client of a blind one no longer asks whether work is left."""
from retrying import *

failed = []


def handle(job):
    while not send(job):
        failed.append(job)


queue(handle, lambda: not jobs and not failed, ["submit"] if VARIANT == "blind" else ["submit", "settled"])
