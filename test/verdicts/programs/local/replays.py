"""Wrong. It handles a lost answer correctly, but a restart sends everything again, with new idempotency keys."""
from kit import *

if IS_NODE:
    starts = life()
    database("jobs (id integer primary key, due)")("update jobs set due = 0")
outbox(lambda payment: post("/charges", {"payment": payment}, {"Idempotency-Key": f"{starts}-{payment}"}))
