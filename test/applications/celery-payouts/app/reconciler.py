"""The reconciler enqueues the open payouts that no worker has touched for five seconds."""
import logging
import time

from broker import QUEUE, enqueue, valkey
from db import query

BATCH = 50

while True:
    try:
        # A long queue means that the workers are behind, and more messages would not help them.
        if valkey.llen(QUEUE) < BATCH:
            for payout in query(
                "UPDATE payouts SET due_at = now() + interval '5 seconds' WHERE id IN"
                " (SELECT id FROM payouts WHERE state IN ('pending', 'sending') AND due_at < now()"
                " ORDER BY due_at LIMIT %s FOR UPDATE SKIP LOCKED) RETURNING id",
                BATCH,
            ):
                enqueue(payout.id)
    except Exception as error:
        logging.warning("The reconciler will try again: %s", error)
    time.sleep(1)
