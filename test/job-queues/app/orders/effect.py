"""The job that confirms an order. The queues import this module in place of ../effect.py."""
import os
from urllib.error import HTTPError
from urllib.request import urlopen

import psycopg

from database import FLAWS, query


def send_mail(mail):
    """The queues call the job's argument `mail`, but here it is the number of an order."""
    order = mail
    for (address,) in take(order):
        try:
            urlopen(f"{os.environ['MINOS_SERVICE_URL']}/mails/{address}", b"", timeout=10).read()
        except Exception as error:
            give_back(order, error)
            raise
        query("UPDATE orders SET state = 'confirmed' WHERE id = %s", order)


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
