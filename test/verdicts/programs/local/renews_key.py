"""Wrong: each try has a new idempotency key. retrying.py describes the variants. A blind one hides its ids, and a spared
one waits longer for an answer."""
from retrying import *


def handle(job):
    options = {"hides_id": VARIANT == "blind", "timeout_s": 5 if VARIANT == "spared" else 0.4}
    while not call(job, key=None if VARIANT == "fixed" else os.urandom(8).hex(), **options):
        pass


queue(handle)
