"""A queue of jobs with two workers, whose client can say whether work is left. It is correct, and tries a job again
after 3 s. VARIANT changes that:
drops         A job whose call has failed is dropped.
dead-letter   Such a job is kept for ever, and so counts as work that is left.
new-key       The second try has another idempotency key.
leaks-worker  A worker whose call has failed puts its job back, and then waits for ever."""
from kit import *

if not IS_NODE:
    client(["submit", "settled"], workload="effects")
import urllib.request  # This takes a while, and must not delay the first call.
sql = database("jobs (id integer primary key, due, tries)")
CLAIM = "update jobs set due = ?1 + 3, tries = tries + 1 where id = (select min(id) from jobs where due <= ?1) returning id, tries"


def work():
    while True:
        time.sleep(0.02)
        for job, tries in sql(CLAIM, time.time()):
            key = f"{job}-{tries}" if VARIANT == "new-key" else str(job)
            if post("/jobs", {"job": job}, {"Idempotency-Key": key}) or VARIANT == "drops":
                sql("delete from jobs where id = ?", job)
            elif VARIANT == "dead-letter":
                sql("update jobs set due = null where id = ?", job)
            elif VARIANT == "leaks-worker":
                threading.Event().wait()


background(work)
background(work)
serve(
    submit=lambda key, job: sql("insert into jobs values (?, 0, 0)", job) or None,
    settled=lambda *_: not sql("select 1 from jobs"),
)
