"""The task in this module transfers a payout to its seller."""
import requests
from celery import Task
from celery.utils.log import get_task_logger

from broker import celery
from db import query
from settings import BANK_URL, flaw

log = get_task_logger(__name__)


class PayoutTask(Task):
    def on_failure(self, exc, task_id, args, kwargs, einfo):
        if flaw("retries-run-out"):
            query("UPDATE payouts SET state = 'failed' WHERE id = %s AND state <> 'paid'", args[0])


def claim(payout_id):
    claimable = "state = 'pending'"
    if not flaw("claim-never-expires"):
        claimable += " OR (state = 'sending' AND leased_until < now())"
    rows = query(
        "UPDATE payouts SET state = 'sending', leased_until = now() + interval '5 seconds', due_at = now() + interval '5 seconds'"
        f" WHERE id = %s AND ({claimable}) RETURNING id, seller, cents, transfer_key",
        payout_id,
    )
    return rows[0] if rows else None


def transfer(payout):
    response = requests.post(
        f"{BANK_URL}/v1/transfers",
        json={"payout": payout.id, "destination": payout.seller, "amount": payout.cents, "currency": "eur"},
        headers={"Idempotency-Key": str(payout.transfer_key)},
        timeout=2.5,
    )
    response.raise_for_status()
    return response.json()["id"]


@celery.task(name="pay", bind=True, base=PayoutTask, max_retries=3 if flaw("retries-run-out") else None)
def pay(self, payout_id):
    try:
        if payout := claim(payout_id):
            settle(payout)
    except Exception as error:
        log.warning("Payout %s has not gone through: %s", payout_id, error)
        raise self.retry(exc=error, countdown=1)


def settle(payout):
    try:
        transfer_id = transfer(payout)
    except requests.RequestException as error:
        status = None if error.response is None else error.response.status_code
        if status == 422:
            query("UPDATE payouts SET state = 'rejected' WHERE id = %s AND state <> 'paid'", payout.id)
            return
        if status == 500 and flaw("rotates-key-after-500"):
            # The bank may have stored the error under the old key.
            query("UPDATE payouts SET transfer_key = gen_random_uuid() WHERE id = %s", payout.id)
        query("UPDATE payouts SET state = 'pending' WHERE id = %s AND state = 'sending'", payout.id)
        raise
    query("UPDATE payouts SET state = 'paid', transfer_id = %s WHERE id = %s", transfer_id, payout.id)
