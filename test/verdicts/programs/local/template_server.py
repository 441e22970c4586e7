"""The node for all templates of `minos init`. It is correct, unless VARIANT=careless plants one bug for each template."""
from kit import *
import urllib.request  # This takes a while, and must not delay the first charge.

IS_CARELESS = VARIANT == "careless"
sql = database(
    "pairs (key primary key, value)",
    "sales (show, seat, unique (show, seat))",
    "jobs (id integer primary key, is_done)",
    "leases (key primary key, holder, until)",
)


def get(key, _):
    return (sql("select value from pairs where key = ?", key) or [[None]])[0][0]


def put(key, text):
    sql(f"insert or {'ignore' if IS_CARELESS else 'replace'} into pairs values (?, ?)", key, text)


def book(show, seat):
    return bool(sql("insert or ignore into sales values (?, ?) returning 1", show, seat)) or IS_CARELESS


def submit(_, job):
    sql("insert or ignore into jobs values (?, false)", job)


def acquire(key, holder):
    """Grants or renews a lease of 2 s."""
    if sql("select 1 from leases where key = ? and holder != ? and until > ?", key, holder, time.time()):
        return IS_CARELESS
    sql("replace into leases values (?, ?, ?)", key, holder, time.time() + 2)
    return True


def charge():
    while True:
        for (job,) in sql("select id from jobs where not is_done"):
            if IS_CARELESS:
                post("/charges", job)
            if post("/charges", job, {"Idempotency-Key": str(job)}):
                sql("update jobs set is_done = true where id = ?", job)
        time.sleep(0.05)


background(charge)
serve(get=get, put=put, book=book, submit=submit, acquire=acquire)
