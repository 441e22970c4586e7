"""Six workers run the jobs of four keys, and hold a lease of 1 s on the key of each. It is correct, because a worker gives its call up
before the lease ends. VARIANT changes that:
no-lock      A worker takes a job although another one works on its key.
patient      A worker waits for its call for longer than its lease.
one-worker   It is correct, but no two jobs can overlap."""
from kit import *

if not IS_NODE:
    client(["submit", "settled"], workload={"name": "effects", "options": {"exclusive": True}})
import urllib.request  # This takes a while, and must not delay the first call.
sql = database("jobs (id integer primary key, key, leased_until)")
TAKEN = "id" if VARIANT == "no-lock" else "key"
CLAIM = f"""update jobs set leased_until = ?1 + 1
            where id = (select min(id) from jobs where {TAKEN} not in (select {TAKEN} from jobs where leased_until > ?1)
                        and (leased_until = 0 or leased_until < ?1 - 1)) returning id"""


def work():
    while True:
        for (job,) in sql(CLAIM, time.time()) or time.sleep(0.05) or []:
            if post("/jobs", {"job": job}, {"Idempotency-Key": str(job)}, timeout_s=30 if VARIANT == "patient" else 0.4):
                sql("delete from jobs where id = ?", job)


for _ in range(1 if VARIANT == "one-worker" else 6):
    background(work)
serve(
    submit=lambda key, job: sql("insert into jobs values (?, ?, 0)", job, key) or None,
    settled=lambda *_: not sql("select 1 from jobs"),
)
