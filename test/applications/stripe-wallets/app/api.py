"""The API accepts top-ups, shows wallets, and receives Stripe's webhooks."""

import os
import time
from pathlib import Path

import psycopg
import stripe
import waitress
from flask import Flask, request

from common import database, flawed, log

FIELDS = ("reference", "customer", "payment_method", "email")

app = Flask(__name__)


@app.errorhandler(psycopg.Error)
def unavailable(error):
    log.warning("The database has failed: %r", error)
    return {"error": "Please try again."}, 503


@app.post("/wallets/<wallet>/topups")
def top_up(wallet):
    """The caller chooses the reference, so it can repeat a request safely."""
    body = request.get_json()
    if not isinstance(body, dict) or not all(isinstance(body.get(name), str) and body[name].isprintable() for name in FIELDS):
        return {"error": f"A top-up needs {', '.join(FIELDS)}."}, 400
    if type(body.get("cents")) is not int or not 50 <= body["cents"] <= 100_000:
        return {"error": "A top-up has 50 to 100000 cents."}, 400
    with database() as db:
        db.execute(
            """INSERT INTO topups (reference, wallet, cents, customer, payment_method, email)
               VALUES (%(reference)s, %(wallet)s, %(cents)s, %(customer)s, %(payment_method)s, %(email)s)
               ON CONFLICT DO NOTHING""",
            body | {"wallet": wallet},
        )
    return {"reference": body["reference"]}, 202


@app.get("/wallets/<wallet>")
def show(wallet):
    with database() as db:
        entries = db.execute("SELECT reference, cents FROM ledger WHERE wallet = %s ORDER BY entry", [wallet]).fetchall()
    return {"balance": sum(entry.cents for entry in entries), "entries": [entry._asdict() for entry in entries]}


@app.post("/webhooks/stripe")
def webhook():
    try:
        event = stripe.Webhook.construct_event(
            request.get_data(), request.headers.get("Stripe-Signature", ""), os.environ["STRIPE_WEBHOOK_SECRET"]
        )
    except ValueError, stripe.SignatureVerificationError:
        return {"error": "The signature is wrong."}, 400
    if event.type != "payment_intent.succeeded" or "topup" not in event.data.object.metadata:
        return {}

    intent = event.data.object
    key = [event.type, intent.id]
    note = "INSERT INTO handled_events (type, object) VALUES (%s, %s) ON CONFLICT DO NOTHING"
    with database() as db:
        if flawed("marks-event-afterwards"):
            if not db.execute("SELECT 1 FROM handled_events WHERE type = %s AND object = %s", key).fetchone():
                with db.transaction():
                    credit(db, intent)
                db.execute(note, key)
        else:
            with db.transaction():
                if db.execute(note, key).rowcount:
                    credit(db, intent)
    return {}


def credit(db, intent):
    """The metadata names the top-up, because the webhook may come before the charger has stored the intent's id."""
    topup = db.execute(
        "UPDATE topups SET state = 'paid', payment_intent = %s WHERE reference = %s RETURNING reference, wallet, cents, email",
        [intent.id, intent.metadata["topup"]],
    ).fetchone()
    if topup is None:
        log.warning("The payment %s belongs to no top-up.", intent.id)
        return
    db.execute("INSERT INTO ledger (wallet, reference, cents) VALUES (%s, %s, %s)", [topup.wallet, topup.reference, topup.cents])
    db.execute(
        "INSERT INTO receipts (reference, email, cents) VALUES (%s, %s, %s) ON CONFLICT DO NOTHING",
        [topup.reference, topup.email, topup.cents],
    )


def migrate():
    while True:
        try:
            with database() as db:
                db.execute(Path(__file__).with_name("schema.sql").read_text())
            return
        except psycopg.Error as error:
            log.warning("The migration waits for the database: %r", error)
            time.sleep(1)


if __name__ == "__main__":
    migrate()
    waitress.serve(app, port=8000, threads=8)
