"""Submits payments to the shop, lists its ledger, and delivers the webhooks of its provider."""
import hmac
import json

import minos

ROUTES = {"POST /charges": {"webhook": True}, "POST /mails": {"promise": "at-least-once"}}
OPTIONS = {"promise": "exactly-once", "resubmit": True, "routes": ROUTES}


def submit(server, key, id):
    minos.fetch(server, 8000, "POST", f"/payments/{key}/{id}")


def effects(server, key, _):
    return minos.decode(minos.fetch(server, 8000, "GET", f"/ledger/{key}"))


def webhook(server, key, report):
    body = json.dumps({"id": report["event"], "charge": report["answer"]["id"]}).encode()
    minos.fetch(server, 8000, "POST", "/webhook", body, {"Signature": hmac.new(b"made-up", body, "sha256").hexdigest()})


minos.serve(
    connect=lambda server: server,
    functions={"submit": submit, "effects": effects, "webhook": webhook},
    workload={"name": "effects", "options": OPTIONS},
)
