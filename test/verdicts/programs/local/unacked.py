"""Wrong: a job whose call failed stays claimed until a restart."""
from kit import *
if not IS_NODE: client(["submit", "settled"], workload={"name": "effects", "options": {"promise": "at-least-once"}})
import urllib.request
sql = database("jobs (id integer primary key, claimed)")
sql("update jobs set claimed = 0")
def work():
    while True:
        time.sleep(0.02)
        for (j,) in sql("update jobs set claimed = 1 where not claimed returning id"):
            if post("/j", {"j": j}): sql("delete from jobs where id = ?", j)
background(work)
serve(submit=lambda k, j: sql("insert into jobs values (?, 0)", j) or None, settled=lambda *_: not sql("select 1 from jobs"))
