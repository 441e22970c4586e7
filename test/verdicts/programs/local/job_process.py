"""Correct: one process per batch; a failed batch is retried with the same keys."""
from kit import *
if sys.argv[1:2] == ["job"]:
    from urllib.request import *
    time.sleep(1)
    o = build_opener(ProxyHandler({}))
    for j in sys.argv[2:]:
        o.open(Request(os.environ["MINOS_SERVICE_URL"] + "/jobs", j.encode(), {"Idempotency-Key": j}), timeout=2).read()
    sys.exit()
if not IS_NODE: client(["submit"], workload="effects")
import subprocess
sql = database("jobs (id integer primary key)")
def work():
    while True:
        ids = [str(j) for (j,) in sql("select id from jobs")]
        if subprocess.run([sys.executable, "-BS", __file__, "job", *ids]).returncode == 0:
            for j in ids: sql("delete from jobs where id = ?", int(j))
background(work)
serve(submit=lambda k, j: sql("insert into jobs values (?)", j) or None)
