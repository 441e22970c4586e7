"""Ten bugs whose damage shows late. VARIANT names one. It prints PLANTED and the time when its fault has struck."""
import signal, threading
from kit import *


def struck():
    print("PLANTED", time.time(), flush=True)


def after_each_pause(act):
    signal.signal(signal.SIGCONT, lambda *_: background(act))


def run_outbox():
    if not IS_NODE:
        client(["submit"], workload="effects")
    from urllib.error import HTTPError
    from urllib.request import ProxyHandler, Request, build_opener
    opener = build_opener(ProxyHandler({}))
    sql = database("jobs (id integer primary key, due, tries, sent)")
    # A job that is dropped must not be sent all the same, or PLANTED would name a fault that did no damage.
    sending = threading.Lock()

    def drop_waiting_jobs():
        with sending:
            if sql("delete from jobs where not sent returning id"):
                struck()

    def on_failure(job, is_refused):
        if VARIANT == "drops-refused" and is_refused:
            struck()
            sql("delete from jobs where id = ?", job)
        elif VARIANT == "stuck-until-restart" and is_refused:
            struck()
            sql("update jobs set due = null where id = ?", job)
        elif VARIANT == "slow-retry" and not is_refused:
            struck()
            sql("update jobs set due = ?, tries = tries + 1 where id = ?", time.time() + 6, job)

    def send_due_jobs():
        for job, tries in sql("select id, tries from jobs where not sent and due <= ?", time.time()):
            url = f"{os.environ['MINOS_SERVICE_URL']}/charges/{job}"
            try:
                opener.open(Request(url, b"", {"Idempotency-Key": f"{job}-{tries}"}), timeout=5).read()
                sql("update jobs set sent = 1 where id = ?", job)
            except OSError as error:
                on_failure(job, isinstance(error, HTTPError))

    def work():
        while True:
            time.sleep(0.05)
            sql("delete from jobs where sent and due <= ?", time.time() - 0.5)
            with sending:
                send_due_jobs()

    sql("update jobs set due = 0 where due is null")
    if VARIANT == "queue-in-memory":
        drop_waiting_jobs()
    if VARIANT == "expires-in-pause":
        after_each_pause(drop_waiting_jobs)
    if VARIANT == "lease-returns" and sql("update jobs set sent = 0, tries = 1, due = ? where sent returning id", time.time() + 12):
        struck()
    background(work)
    serve(submit=lambda key, job: sql("insert or ignore into jobs values (?, ?, 0, 0)", job, time.time() + 0.3) or None)


def judge(history, check):
    answered = [operation for operation in history if operation.outcome == "ok"]
    for read in [operation for operation in answered if operation.f == "tickets" and operation.final]:
        check(-1 not in read.output, "blank ticket", "A ticket has no seat.", read)
        for sale in answered:
            if sale.f == "book" and sale.key == read.key:
                shown_by = [sale] if VARIANT == "loses-oldest" else [sale, read]
                check(sale.input in read.output, "missing ticket", f"Seat {sale.input} has no ticket.", *shown_by)


def run_box_office():
    if not IS_NODE:
        client(["book", "tickets"], judge=judge, reads=["tickets"])
    sql = database("tickets (show, seat)")

    def damage(statement):
        if sql(f"{statement} returning seat"):
            struck()

    starts = life()
    if VARIANT == "loses-oldest" and starts == 3:
        damage("delete from tickets where rowid = 1")
    if VARIANT == "loses-newest":
        damage("delete from tickets where rowid > (select max(rowid) from tickets) - 3")
    if VARIANT == "blank-after-pause":
        after_each_pause(lambda: damage("insert into tickets select show, -1 from tickets limit 1"))
    serve(
        book=lambda show, seat: not sql("insert into tickets values (?, ?)", show, seat),
        tickets=lambda show, _: [seat for (seat,) in sql("select seat from tickets where show = ?", show)],
    )


def run_store():
    def mark():
        struck()
        if not os.path.exists(path("mark")):
            open(path("mark"), "w").close()

    def crash_later():
        time.sleep(1)
        while not os.path.exists(path("mark")) or time.time() < os.path.getmtime(path("mark")) + 5:
            time.sleep(0.1)
        os._exit(3)

    if IS_NODE:
        after_each_pause(mark)
        background(crash_later)
    registers()


if VARIANT == "crash-after-pause":
    run_store()
elif VARIANT in ("loses-oldest", "loses-newest", "blank-after-pause"):
    run_box_office()
else:
    run_outbox()
