"""Correct at most once: a circuit breaker drops mails for 6 s after a failure."""
from kit import *
until = 0
def send(job):
    global until
    if time.time() > until and not post("/m", {"m": job}): until = time.time() + 6
    return True
outbox(send, promise="at-most-once")
