"""The job that delivers an event. A failed job is not repeated by RQ, but by the sweeper once its lease has ended."""
import json
import os
import zlib
from urllib.error import HTTPError
from urllib.request import Request, urlopen

from shared import FLAWS, query

TAKE = """UPDATE events SET state = 'pending', due_at = now() + interval '3 s'
    WHERE id = %s AND state IN ('pending', 'requeued') RETURNING invoice"""


def post(path, event, content_type, body):
    headers = {"Content-Type": content_type, "webhook-id": f"event-{event}"}
    urlopen(Request(os.environ["RECEIVER_URL"] + path, body.encode(), headers), timeout=2).read()


def send(event, invoice):
    post("/hooks", event, "application/json", json.dumps({"invoice": invoice}))
    return "delivered"


def send_as_form(event, invoice):
    try:
        post("/legacy", event, "application/x-www-form-urlencoded", f"invoice={invoice}")
    except HTTPError as error:
        if error.code == 410 or "drops-refused" in FLAWS:
            return "rejected"
        raise
    return "delivered"


def deliver(event):
    for (invoice,) in query(TAKE, event):
        # A quarter of the invoices goes to receivers of the older kind, which take only forms.
        sender = send_as_form if zlib.crc32(str(invoice).encode()) % 4 == 0 else send
        query("UPDATE events SET state = %s WHERE id = %s", sender(event, invoice), event)
