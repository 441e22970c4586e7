"""The scheduler releases held shipments, and enqueues the open ones that no worker has touched for a lease."""
import logging
import time

from redis import RedisError

from actors import buy_label, notify_recipient
from store import FLAWS, HELD, OPEN, flaw, lease, valkey

BATCH = 50


def due(index):
    return [int(member) for member in valkey.zrangebyscore(index, 0, time.time(), start=0, num=BATCH)]


def release_held():
    for shipment_id in due(HELD):
        if "releases-after-sending" in FLAWS:
            valkey.zadd(OPEN, lease(shipment_id), nx=True)
            buy_label.send(shipment_id)
            valkey.zrem(HELD, shipment_id)
        elif flaw("removes-held-first"):
            # The removal decides which scheduler gets the shipment.
            if valkey.zrem(HELD, shipment_id):
                valkey.zadd(OPEN, lease(shipment_id))
                buy_label.send(shipment_id)
        else:
            valkey.zadd(OPEN, lease(shipment_id))
            if valkey.zrem(HELD, shipment_id):
                buy_label.send(shipment_id)


def revive_open():
    overdue = due(OPEN)
    # A long queue means that the workers are behind, and more messages would not help them.
    if not overdue or valkey.llen("dramatiq:parcels") >= BATCH:
        return
    for shipment_id in overdue:
        actor = notify_recipient if valkey.hexists(f"shipment:{shipment_id}", "label") else buy_label
        valkey.zadd(OPEN, lease(shipment_id), xx=True)
        actor.send(shipment_id)


while True:
    for step in release_held, revive_open:
        try:
            step()
        except RedisError as error:
            logging.warning("The scheduler will try again: %s", error)
    time.sleep(0.5)
