"""The job that confirms an order. The queues import this module in place of ../effect.py."""
import contextlib
import os
import uuid
from urllib.error import HTTPError
from urllib.request import Request, urlopen

import psycopg

from database import FLAWS, query


def send_mail(mail):
    """The queues call the job's argument `mail`, but here it is the number of an order."""
    with lock_of(mail):
        confirm(mail)


def lock_of(order):
    if "locks-without-expiry" not in FLAWS:
        return contextlib.nullcontext()

    # The queue's module imports this one, so it cannot be imported before a job runs.
    from with_huey import huey
    return huey.lock_task(f"order-{order}")


def confirm(order):
    for (address,) in take(order):
        try:
            deliver(order, address)
        except Exception as error:
            give_back(order, error)
            raise
        query("UPDATE orders SET state = 'confirmed' WHERE id = %s", order)


def deliver(order, address):
    try:
        call_service(address, key=f"order-{order}")
    except OSError:
        if "renews-key" not in FLAWS:
            raise
        call_service(address, key=str(uuid.uuid4()))


def call_service(address, key):
    headers = {"Idempotency-Key": key} if os.environ["PROMISE"] == "exactly-once" else {}
    urlopen(Request(f"{os.environ['MINOS_SERVICE_URL']}/mails/{address}", b"", headers), timeout=10).read()


def take(order):
    if "claims-for-good" in FLAWS:
        return query("UPDATE orders SET state = 'taken' WHERE id = %s AND state = 'new' RETURNING mail", order)

    try:
        return query("SELECT mail FROM orders WHERE id = %s AND state = 'new'", order)
    except psycopg.OperationalError:
        if "cancels-unread" in FLAWS:
            query("UPDATE orders SET state = 'cancelled' WHERE id = %s", order)
        raise


def give_back(order, error):
    if "gives-up" in FLAWS and isinstance(error, HTTPError):
        query("UPDATE orders SET state = 'failed' WHERE id = %s", order)
    elif "claims-for-good" in FLAWS:
        query("UPDATE orders SET state = 'new' WHERE id = %s", order)
