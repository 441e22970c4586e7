"""`main.py api` stores an order for each `POST /ID`, and `main.py worker` runs the jobs that confirm the orders.

A job carries only the number of its order. Some queues lose jobs, so the web server enqueues an order again until it is done.
"""
import importlib
import os
import sys
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import psycopg

from database import FLAWS, query

queue = importlib.import_module(f"with_{os.environ['QUEUE']}")

SCHEMA = """CREATE TABLE IF NOT EXISTS orders (
    id serial PRIMARY KEY, mail bigint NOT NULL, state text DEFAULT 'new', queued timestamptz DEFAULT now())"""
# Without the limit, a backlog of a few hundred orders would fill the queue with repeats faster than the workers can drop them.
OVERDUE = """UPDATE orders SET queued = now() WHERE id IN (
    SELECT id FROM orders WHERE state = 'new' AND queued < now() - interval '4 s' ORDER BY queued LIMIT 10) RETURNING id"""
INSERT_ONE = "INSERT INTO orders (mail) VALUES (%s) RETURNING id"
INSERT_MANY = "INSERT INTO orders (mail) SELECT unnest(%s::bigint[]) RETURNING id"

buffered_mails = []


def accept(mail):
    if "buffers-orders" in FLAWS:
        buffered_mails.append(mail)
        return

    try:
        [(order,)] = query(INSERT_ONE, mail)
    except psycopg.OperationalError:
        if "trusts-insert" in FLAWS:
            return
        if "repeats-insert" not in FLAWS:
            raise
        [(order,)] = query(INSERT_ONE, mail)
    queue.enqueue(order)


def store_buffered_orders():
    """A batch stays in the buffer until the database has it, so an error of the database loses nothing."""
    while True:
        time.sleep(0.5)
        batch = buffered_mails.copy()
        if not batch:
            continue

        try:
            orders = query(INSERT_MANY, batch)
            del buffered_mails[:len(batch)]
            for (order,) in orders:
                queue.enqueue(order)
        except Exception as error:
            print(f"could not store and enqueue the buffered orders: {error!r}")


def enqueue_overdue_orders():
    while True:
        time.sleep(1)
        try:
            for (order,) in query(OVERDUE):
                queue.enqueue(order)
        except Exception as error:
            print(f"could not enqueue the overdue orders: {error!r}")


class Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        try:
            accept(int(self.path[1:]))
            self.send_response(202)
        except Exception as error:
            print(f"could not accept {self.path}: {error!r}")
            self.send_response(500)
        self.end_headers()

    def log_message(self, *_):
        pass


class Server(ThreadingHTTPServer):
    request_queue_size = 128


if sys.argv[1] == "api":
    query(SCHEMA)
    queue.connect()
    threading.Thread(target=enqueue_overdue_orders, daemon=True).start()
    if "buffers-orders" in FLAWS:
        threading.Thread(target=store_buffered_orders, daemon=True).start()
    Server(("", 8000), Handler).serve_forever()
else:
    queue.work()
