"""A shop whose provider confirms each charge with a webhook. That adds a row to the ledger, and the worker then mails a receipt.

FLAWS names the planted flaws:

  no-dedup     A webhook that comes again is booked again.
  race         The handler looks for an earlier booking, but takes no lock.
  drops-early  A webhook for a charge that the worker has not stored yet is acknowledged, and ignored.
  acks-first   A webhook is acknowledged before it is stored.
  new-key      Each try of a charge has a new idempotency key.
  marks-first  A receipt is marked as sent before it is sent.
"""
import hmac
import json
import os
import sys
import threading
import time
import traceback
import uuid
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from queue import Empty, SimpleQueue
from contextlib import contextmanager
from urllib.request import Request, urlopen

import psycopg

FLAWS = os.environ["FLAWS"].split(",")
idle_connections = SimpleQueue()


@contextmanager
def transaction():
    try:
        connection = idle_connections.get_nowait()
    except Empty:
        connection = psycopg.connect(os.environ["DATABASE_URL"], autocommit=True, connect_timeout=2)
    try:
        with connection.transaction():
            yield connection
    except BaseException:
        connection.close()
        raise
    idle_connections.put(connection)


def book(charge):
    """Returns the status for the provider."""
    lock = "" if "race" in FLAWS else " FOR UPDATE"
    with transaction() as db:
        row = db.execute(f"SELECT id, account, paid FROM payments WHERE charge = %s{lock}", [charge]).fetchone()
        if row is None:
            return 200 if "drops-early" in FLAWS else 404
        payment, account, is_paid = row
        if not is_paid or "no-dedup" in FLAWS:
            db.execute("INSERT INTO ledger (payment, account) VALUES (%s, %s)", [payment, account])
            db.execute("UPDATE payments SET paid = true WHERE id = %s", [payment])
    return 200


def book_later(charge):
    while book(charge) == 404:
        time.sleep(0.1)


class Api(BaseHTTPRequestHandler):
    def do_GET(self):
        with transaction() as db:
            rows = db.execute("SELECT payment FROM ledger WHERE account = %s", [self.path.split("/")[2]]).fetchall()
        self.answer(200, [payment for (payment,) in rows])

    def do_POST(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if self.path != "/webhook":
            with transaction() as db:
                db.execute("INSERT INTO payments (account, id) VALUES (%s, %s) ON CONFLICT DO NOTHING", self.path.split("/")[2:])
            return self.answer(200)

        if not hmac.compare_digest(self.headers["Signature"], hmac.new(b"made-up", body, "sha256").hexdigest()):
            return self.answer(400)
        charge = json.loads(body)["charge"]
        if "acks-first" not in FLAWS:
            return self.answer(book(charge))
        self.answer(200)
        threading.Thread(target=book_later, args=[charge]).start()

    def answer(self, status, value=None):
        body = json.dumps(value).encode()
        self.send_response(status)
        self.send_header("Content-Length", len(body))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


def post(path, payment, headers):
    request = Request(os.environ["PROVIDER_URL"] + path, json.dumps({"payment": payment}).encode(), headers)
    with urlopen(request, timeout=5) as response:
        return json.load(response)


def charge(db, payment):
    key = uuid.uuid4().hex if "new-key" in FLAWS else f"charge-{payment}"
    answer = post("/charges", payment, {"Idempotency-Key": key})
    db.execute("UPDATE payments SET charge = %s WHERE id = %s", [answer["id"], payment])


def mail(db, payment):
    if "marks-first" not in FLAWS:
        post("/mails", payment, {})
    db.execute("UPDATE payments SET mailed = true WHERE id = %s", [payment])
    if "marks-first" in FLAWS:
        return lambda: post("/mails", payment, {})


def work(condition, handle):
    """Works on one payment after the other. A payment that has failed waits for half a second, so that the others go on."""
    query = f"SELECT id FROM payments WHERE {condition} AND id <> ALL(%s) LIMIT 1"
    retry_times = {}
    while True:
        row = None
        try:
            with transaction() as db:
                row = db.execute(query, [[id for id, due in retry_times.items() if due > time.monotonic()]]).fetchone()
            if row is None:
                time.sleep(0.05)
                continue
            with transaction() as db:
                afterwards = handle(db, row[0])
            if afterwards:
                afterwards()
        except Exception:
            traceback.print_exc(limit=0)
            if row is not None:
                retry_times[row[0]] = time.monotonic() + 0.5
            time.sleep(0.05)


if sys.argv[1] == "api":
    ThreadingHTTPServer(("", 8000), Api).serve_forever()
else:
    threading.Thread(target=work, args=["charge IS NULL", charge]).start()
    work("paid AND NOT mailed", mail)
