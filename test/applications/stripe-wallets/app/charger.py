"""The charger bills the saved card of each new top-up. Only Stripe's webhook credits the wallet."""

import os

import stripe

from common import database, work

CLAIM = """
    UPDATE topups SET due_at = now() + interval '5 seconds'
    WHERE reference = (
        SELECT reference FROM topups WHERE state = 'new' AND due_at <= now() ORDER BY due_at LIMIT 1 FOR UPDATE SKIP LOCKED
    )
    RETURNING reference, cents, customer, payment_method
"""

client = stripe.StripeClient(os.environ["STRIPE_SECRET_KEY"], http_client=stripe.RequestsClient(timeout=3), max_network_retries=0)


def charge(topup):
    """Each attempt has the same key. If Stripe has billed the card but keeps answering with an error, its webhook ends the attempts."""
    try:
        intent = client.v1.payment_intents.create(
            {
                "amount": topup.cents,
                "currency": "eur",
                "customer": topup.customer,
                "payment_method": topup.payment_method,
                "confirm": True,
                "off_session": True,
                "metadata": {"topup": topup.reference},
            },
            {"idempotency_key": f"topup-{topup.reference}"},
        )
        state, intent_id = "processing", intent.id
    except stripe.CardError:
        state, intent_id = "declined", None
    with database() as db:
        db.execute(
            "UPDATE topups SET state = %s, payment_intent = %s WHERE reference = %s AND state = 'new'",
            [state, intent_id, topup.reference],
        )


if __name__ == "__main__":
    work(CLAIM, charge)
