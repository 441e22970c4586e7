"""This client tops up wallets, lists their ledgers, and delivers Stripe's webhooks."""
import hmac
import json
import time

import minos

INTENT = {"id": "pi_{{id}}_{{call}}", "object": "payment_intent", "status": "succeeded"}
CHARGE = {"promise": "exactly-once", "webhook": True, "same_body": True, "stores_errors": True, "answer": INTENT}
ROUTES = {"POST /v1/payment_intents": CHARGE, "MAIL *": {"promise": "at-least-once"}}
OPTIONS = {"promise": "exactly-once", "resubmit": True, "ordered": False, "routes": ROUTES}
JSON = {"Content-Type": "application/json"}


def submit(server, key, id):
    topup = {"reference": str(id), "cents": 2500, "customer": f"cus_{key}", "payment_method": "pm_card_visa", "email": f"{key}@customers.example"}
    try:
        minos.fetch(server, 8000, "POST", f"/wallets/{key}/topups", json.dumps(topup).encode(), JSON)
    except ConnectionRefusedError as error:
        raise minos.Refused(error)


def effects(server, key, _):
    return [int(entry["reference"]) for entry in minos.decode(minos.fetch(server, 8000, "GET", f"/wallets/{key}"))["entries"]]


def webhook(server, key, report):
    intent = report["answer"] | {"metadata": {"topup": str(report["id"])}}
    body = json.dumps({"id": report["event"], "object": "event", "type": "payment_intent.succeeded", "data": {"object": intent}})
    now = int(time.time())
    signature = hmac.new(b"whsec_made_up", f"{now}.{body}".encode(), "sha256").hexdigest()
    minos.fetch(server, 8000, "POST", "/webhooks/stripe", body.encode(), JSON | {"Stripe-Signature": f"t={now},v1={signature}"})


minos.serve(
    connect=lambda server: server,
    functions={"submit": submit, "effects": effects, "webhook": webhook},
    workload={"name": "effects", "options": OPTIONS},
)
