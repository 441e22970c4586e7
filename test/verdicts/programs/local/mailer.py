"""Correct. It sends each mail at most once, and never tries again. With VARIANT=slow, it sends five mails a second.
With VARIANT=breaker, a circuit breaker drops all mails for 6 s after a failure."""
from kit import *

breaker = SimpleNamespace(open_until=0)


def send(mail):
    has_failed = time.time() > breaker.open_until and not post("/mails", {"mail": mail})
    if has_failed and VARIANT == "breaker":
        breaker.open_until = time.time() + 6
    if VARIANT == "slow":
        time.sleep(0.2)
    return True


outbox(send, promise="at-most-once")
