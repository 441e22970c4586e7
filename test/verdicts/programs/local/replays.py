"""Wrong: a restart sends everything again, with new keys. Lost answers are handled rightly."""
from kit import *
if IS_NODE:
    n = life(); database("jobs (id integer primary key, due)")("update jobs set due = 0")
outbox(lambda j: post("/c", {"p": j}, {"Idempotency-Key": f"{n}-{j}"}))
