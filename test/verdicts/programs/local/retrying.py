"""What the queues of disarmed-regressions.ts share. Each has one bug, and VARIANT stands for a change:
blind   leaves the bug, and takes away what its check needs.
spared  leaves the bug, and takes away what its fault needs.
fixed   is the real fix."""
from kit import *

TRIES = {"spared": 30, "fixed": sys.maxsize}.get(VARIANT, 3)
jobs = []


def call(job, hides_id=False, key=None, timeout_s=1):
    """Makes one call. An id that is written backwards is none that Minos knows."""
    body = {"job": "x" + str(job)[::-1] if hides_id else job}
    return post("/jobs", body, {"Idempotency-Key": key or f"job-{job % 10**8}"}, timeout_s)


def send(job, **options):
    """Returns whether one of the tries has succeeded."""
    return any(call(job, **options) or time.sleep(0.05) for _ in range(TRIES))


def queue(handle, is_settled=lambda: not jobs, functions=("submit", "settled"), **options):
    """Calls handle(job) for each job in turn."""
    if not IS_NODE:
        client(functions, workload={"name": "effects", "options": options})
    import urllib.request  # This takes a while, and must not delay the first call.

    def work():
        while True:
            if jobs:
                handle(jobs[0])
                jobs.pop(0)
            else:
                time.sleep(0.02)

    accepted = set()

    def submit(_, job):
        if job not in accepted:
            accepted.add(job)
            jobs.append(job)

    background(work)
    serve(submit=submit, settled=lambda *_: is_settled())
