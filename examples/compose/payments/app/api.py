"""Accepts `POST /payments/ACCOUNT/ID`. One transaction stores the payment, and a row in the outbox for the relays."""
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from database import pool


def store_payment(account, payment):
    with pool.connection() as db:
        # A client may send a payment again. Its id is then known, and it gets no second row in the outbox.
        inserted = db.execute("insert into payments values (%s, %s) on conflict do nothing", [payment, account])
        if inserted.rowcount == 1:
            db.execute("insert into outbox (payment) values (%s)", [payment])


class Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        try:
            account, payment = self.path.split("/")[2:]
            store_payment(account, int(payment))
            self.send_response(202)
        except Exception as error:
            print(f"could not store {self.path}: {error!r}", flush=True)
            self.send_response(500)
        self.end_headers()

    def log_message(self, *_):
        pass


class Server(ThreadingHTTPServer):
    request_queue_size = 128


Server(("", 8000), Handler).serve_forever()
