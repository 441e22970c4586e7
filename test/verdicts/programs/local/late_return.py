"""Wrong. It sends no idempotency key, and a job that a kill has cut off returns after a visibility time-out of 9 s."""
from kit import *

if not IS_NODE:
    client(["submit"], workload="effects")
import urllib.request  # This takes a while, and must not delay the first call.
sql = database("jobs (id integer primary key, due)")


def work():
    while True:
        claimed = sql("update jobs set due = ?1 + 9 where due <= ?1 returning id", time.time())
        done = [job for (job,) in claimed if post("/jobs", {"job": job})]
        time.sleep(0.5)
        for job in done:
            sql("delete from jobs where id = ?", job)


background(work)
serve(submit=lambda key, job: sql("insert into jobs values (?, 0)", job) or None)
