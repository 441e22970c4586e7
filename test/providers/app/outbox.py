"""A correct outbox. It stores each order, and passes it to each sender of the variable SENDERS until that has succeeded."""
import os
import sqlite3
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import senders

NAMES = os.environ["SENDERS"].split("+")
database = sqlite3.connect("/data/outbox.db", isolation_level=None, check_same_thread=False)
lock = threading.Lock()


def sql(text, *values):
    with lock:
        return database.execute(text, values).fetchall()


def relay(name, send):
    while True:
        try:
            for (order,) in sql("select id from outbox where sender = ?", name):
                send(order)
                sql("delete from outbox where sender = ? and id = ?", name, order)
        except Exception as error:
            print(f"{name} will try again after {type(error).__name__}: {error}", flush=True)
        time.sleep(0.1)


class Api(BaseHTTPRequestHandler):
    def do_POST(self):
        for name in NAMES:
            sql("insert into outbox values (?, ?)", name, int(self.path[1:]))
        self.send_response(204)
        self.end_headers()


sql("pragma journal_mode = wal")
sql("create table if not exists outbox (sender, id)")
for name in NAMES:
    threading.Thread(target=relay, args=(name, getattr(senders, name)()), daemon=True).start()
ThreadingHTTPServer(("", 8000), Api).serve_forever()
