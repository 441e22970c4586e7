"""This module holds the connection to Valkey, and the broker of Dramatiq.

Each shipment is a hash. Until it is closed, it is also in one of two sorted sets, whose scores say when the scheduler takes it up.
"""
import logging
import os
import time

import dramatiq
import redis
from dramatiq.brokers.redis import RedisBroker
from dramatiq.middleware import CurrentMessage, Retries
from redis.backoff import NoBackoff
from redis.retry import Retry

HELD = "shipments:held"
OPEN = "shipments:open"
LEASE_S = 5
FLAWS = set(os.environ.get("FLAWS", "none").split("+"))

logging.basicConfig(level=logging.WARNING)

valkey = redis.Redis(host=os.environ["VALKEY_HOST"], socket_timeout=2, socket_connect_timeout=2, retry=Retry(NoBackoff(), 0))
broker = RedisBroker(client=valkey, middleware=[CurrentMessage(), Retries(max_retries=None, min_backoff=300, max_backoff=1500)])
dramatiq.set_broker(broker)


def flaw(name):
    return name in FLAWS or "all" in FLAWS


def load(shipment_id):
    return {field.decode(): value.decode() for field, value in valkey.hgetall(f"shipment:{shipment_id}").items()}


def save(shipment_id, **fields):
    valkey.hset(f"shipment:{shipment_id}", mapping=fields)


def lease(shipment_id):
    return {shipment_id: time.time() + LEASE_S}


def close(shipment_id, outcome):
    save(shipment_id, closed=outcome)
    valkey.zrem(OPEN, shipment_id)
