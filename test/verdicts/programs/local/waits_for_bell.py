"""A queue whose worker sleeps until a submit wakes it. The bug: nothing else does, so a job that is left over from an
earlier life, or from a refused call, waits for the next submit. With VARIANT=fixed, the worker also looks every 3 s."""
from kit import *

if not IS_NODE:
    client(["submit"], workload="effects")
import urllib.request  # This takes a while, and must not delay the first call.
sql = database("jobs (id integer primary key)")
bell = threading.Event()


def work():
    while True:
        bell.wait(3 if VARIANT == "fixed" else None)
        bell.clear()
        for (job,) in sql("select id from jobs"):
            if post("/jobs", {"job": job}, {"Idempotency-Key": str(job)}):
                sql("delete from jobs where id = ?", job)


def submit(_, job):
    sql("insert into jobs values (?)", job)
    bell.set()


background(work)
serve(submit=submit)
