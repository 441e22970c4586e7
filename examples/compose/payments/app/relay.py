"""Sends each payment in the outbox to the provider. The variable BUG plants one of two mistakes."""
import json
import os
import time
import uuid
from urllib.error import HTTPError
from urllib.request import Request, urlopen

from database import pool

BUG = os.environ["BUG"]
TAKE_OLDEST_ROW = """
    delete from outbox
    where position = (select position from outbox order by position limit 1 for update skip locked)
    returning payment
"""


def charge(payment):
    # The provider charges once for each idempotency key. So each try of one payment needs the same key.
    key = str(uuid.uuid4()) if BUG == "double" else f"payment-{payment}"
    headers = {"Content-Type": "application/json", "Idempotency-Key": key}
    body = json.dumps({"payment": payment, "cents": 999}).encode()
    urlopen(Request(os.environ["PROVIDER_URL"] + "/charges", body, headers), timeout=1).read()


def relay_one_payment():
    """Returns False if the outbox is empty."""
    with pool.connection() as db:
        row = db.execute(TAKE_OLDEST_ROW).fetchone()
        if row is None:
            return False

        # The deletion must be committed only after the charge, so that a failure brings the row back.
        if BUG == "lose":
            db.commit()
        try:
            charge(row[0])
        except HTTPError as error:
            # A payment that can never be charged must not stay the oldest row, or all others would wait behind it.
            if error.code != 422:
                raise
            print(f"the provider has declined the payment {row[0]}", flush=True)
        return True


while True:
    try:
        if not relay_one_payment():
            time.sleep(0.05)
    except Exception as error:
        print(f"could not relay a payment: {error!r}", flush=True)
        time.sleep(0.2)
