"""Wrong: no idempotency key; a job that a kill has cut off returns after its visibility time-out of 9 s."""
from kit import *
if not IS_NODE: client(["submit"], workload="effects")
import urllib.request
sql = database("jobs (id integer primary key, due)")
def work():
    while True:
        js = sql("update jobs set due = ?1 + 9 where due <= ?1 returning id", time.time())
        done = [j for (j,) in js if post("/j", {"j": j})]
        time.sleep(0.5)
        for j in done: sql("delete from jobs where id = ?", j)
background(work)
serve(submit=lambda k, j: sql("insert into jobs values (?, 0)", j) or None)
