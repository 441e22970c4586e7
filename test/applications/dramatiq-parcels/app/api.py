"""The API accepts shipments. A shop can have one held for some seconds before its label is bought."""
import json
import logging
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from redis import RedisError

from actors import buy_label
from store import HELD, OPEN, lease, save, valkey


def accept(shipment_id, shop, grams, hold_s):
    save(shipment_id, shop=shop, grams=grams)
    if hold_s:
        valkey.zadd(HELD, {shipment_id: time.time() + hold_s})
        return
    valkey.zadd(OPEN, lease(shipment_id))
    try:
        buy_label.send(shipment_id)
    except RedisError as error:
        logging.warning("Shipment %s is left to the scheduler: %s", shipment_id, error)


class Handler(BaseHTTPRequestHandler):
    timeout = 5

    def do_POST(self):
        self.send_response_only(self.create() if self.path == "/shipments" else 404)
        self.send_header("Content-Length", "0")
        self.end_headers()

    def create(self):
        try:
            body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
            fields = int(body["id"]), str(body["shop"]), int(body["grams"]), int(body.get("hold_s", 0))
        except KeyError, TypeError, ValueError:
            return 400
        try:
            accept(*fields)
        except RedisError as error:
            logging.warning("Shipment %s has failed: %s", fields[0], error)
            return 503
        return 202


ThreadingHTTPServer(("0.0.0.0", 8000), Handler).serve_forever()
