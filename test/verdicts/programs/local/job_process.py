"""Correct. Each batch has a process, which ends at its first error. The batch is then sent again, with the same keys."""
import subprocess
from kit import *

if sys.argv[1:2] == ["batch"]:
    from urllib.request import ProxyHandler, Request, build_opener
    time.sleep(1)
    opener = build_opener(ProxyHandler({}))
    for job in sys.argv[2:]:
        opener.open(Request(os.environ["MINOS_SERVICE_URL"], job.encode(), {"Idempotency-Key": job}), timeout=2).read()
    sys.exit()

if not IS_NODE:
    client(["submit"], workload="effects")
sql = database("jobs (id integer primary key)")


def work():
    while True:
        jobs = [job for (job,) in sql("select id from jobs")]
        if subprocess.run([sys.executable, "-BS", __file__, "batch", *map(str, jobs)]).returncode == 0:
            for job in jobs:
                sql("delete from jobs where id = ?", job)


background(work)
serve(submit=lambda key, job: sql("insert into jobs values (?)", job) or None)
