"""Sends a report for each quarter of a second. It is correct: it makes up for the periods of an outage, and sends each
with an idempotency key. With LISTS=1, the client lists the reports. VARIANT changes the program:
no-key   A report has no idempotency key.
skips    After a start, it goes on with the current period.
idle     It never sends a report."""
from kit import *

PERIOD_MS = 250
if not IS_NODE:
    client(["scheduler", *["ticks"] * ("LISTS" in os.environ)],
           workload={"name": "schedule", "options": {"period_ms": PERIOD_MS, "promise": "exactly-once"}})
import urllib.request  # This takes a while, and must not delay the first call.
sql = database("reports (due_ms)")


def send(due_ms):
    headers = {} if VARIANT == "no-key" else {"Idempotency-Key": str(due_ms)}
    return "MINOS_SERVICE_URL" not in os.environ or post("/reports", {"scheduled_at": due_ms}, headers)


def work():
    [(done_ms,)] = sql("select max(due_ms) from reports")
    if done_ms is None or VARIANT == "skips":
        done_ms = int(time.time() * 1000) // PERIOD_MS * PERIOD_MS
    while VARIANT != "idle":
        time.sleep(0.03)
        if done_ms + PERIOD_MS <= time.time() * 1000 and send(done_ms + PERIOD_MS):
            done_ms += PERIOD_MS
            sql("insert into reports values (?)", done_ms)


background(work)
serve(scheduler=lambda *_: None, ticks=lambda *_: [due_ms for (due_ms,) in sql("select due_ms from reports")])
