"""Stores an event, and enqueues a job that carries only the number of its row."""
import json
import uuid
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import psycopg
from redis import RedisError

from shared import FLAWS, enqueue, query

INSERT = """INSERT INTO events (request_id, account, invoice) VALUES (%s, %s, %s)
    ON CONFLICT (request_id) DO UPDATE SET account = excluded.account RETURNING id"""


def store(account, invoice):
    """After a failover, the first statement meets a dead connection, so a failed one is tried once more."""
    request_id = uuid.uuid4()
    try:
        return query(INSERT, request_id, account, invoice)
    except psycopg.OperationalError:
        return query(INSERT, uuid.uuid4() if "repeats-insert" in FLAWS else request_id, account, invoice)


def publish(account, invoice):
    [(event,)] = store(account, invoice)
    try:
        enqueue(event)
    except RedisError as error:
        print(f"left an event to the sweeper: {error!r}")


class Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        try:
            publish(**json.loads(self.rfile.read(int(self.headers["Content-Length"]))))
            self.send_response(202)
        except Exception as error:
            print(f"could not publish an event: {error!r}")
            self.send_response(500)
        self.end_headers()

    def log_message(self, *_):
        pass


class Server(ThreadingHTTPServer):
    request_queue_size = 128


Server(("", 8000), Handler).serve_forever()
