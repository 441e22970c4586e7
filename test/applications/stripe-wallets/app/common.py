"""This module holds what the API and the workers share."""

import logging
import os
import socket
import threading
import time
from contextlib import contextmanager, suppress

import psycopg
from psycopg.rows import namedtuple_row

DATABASE_TIMEOUT_S = 4

logging.basicConfig(level=logging.WARNING, format="%(asctime)s %(levelname)s %(name)s %(message)s")
log = logging.getLogger("wallets")
_flaws = os.environ.get("FLAWS", "none").split("+")
_local = threading.local()


def flawed(name):
    return name in _flaws or "all" in _flaws


def _hang_up(line):
    with suppress(OSError):
        line.shutdown(socket.SHUT_RDWR)


@contextmanager
def database():
    """The caller gets its thread's connection, which is closed after an error or when the server stays silent."""
    db = getattr(_local, "db", None)
    if db is None or db.closed:
        db = _local.db = psycopg.connect(
            os.environ["DATABASE_URL"],
            autocommit=True,
            row_factory=namedtuple_row,
            connect_timeout=DATABASE_TIMEOUT_S,
            options="-c statement_timeout=3s -c idle_in_transaction_session_timeout=4s",
        )
    with socket.socket(fileno=os.dup(db.fileno())) as line:
        watchdog = threading.Timer(DATABASE_TIMEOUT_S, _hang_up, [line])
        watchdog.start()
        try:
            yield db
        except BaseException:
            db.close()
            raise
        finally:
            watchdog.cancel()
            watchdog.join()


def work(claim, handle, threads=2):
    """Each thread claims a due row and handles it. A row whose handler fails becomes due again when its lease ends."""

    def loop():
        while True:
            try:
                with database() as db:
                    row = db.execute(claim).fetchone()
                if row:
                    handle(row)
                    continue
            except Exception as error:
                log.warning("The work will be tried again: %r", error)
            time.sleep(0.3)

    workers = [threading.Thread(target=loop) for _ in range(threads)]
    for worker in workers:
        worker.start()
    for worker in workers:
        worker.join()
