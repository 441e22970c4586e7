"""The actors in this module buy a shipment's label, and then notify its recipient."""
from contextlib import contextmanager, suppress

import dramatiq
from dramatiq.middleware import CurrentMessage
from redis import RedisError

from providers import Rejected, create_label, send_notification
from store import LEASE_S, OPEN, close, flaw, lease, load, save, valkey


@contextmanager
def lock(name):
    """The lock spares the providers needless calls. Only the idempotency keys make a repeat harmless."""
    acquired = valkey.set(name, 1, nx=True, ex=LEASE_S)
    try:
        yield acquired
    finally:
        if acquired:
            with suppress(RedisError):
                valkey.delete(name)


def take_up(shipment_id):
    """This function puts the scheduler off, and returns the shipment unless it is closed."""
    shipment = load(shipment_id)
    if "closed" in shipment:
        valkey.zrem(OPEN, shipment_id)
        return None
    valkey.zadd(OPEN, lease(shipment_id), xx=True)
    return shipment


@dramatiq.actor(queue_name="parcels")
def buy_label(shipment_id):
    with lock(f"lock:label:{shipment_id}") as acquired:
        if not acquired:
            if flaw("trusts-lock-holder"):
                # Another worker has the shipment, so the scheduler need not bring it up again.
                valkey.zrem(OPEN, shipment_id)
            return
        if not (shipment := take_up(shipment_id)):
            return
        if "label" not in shipment:
            try:
                save(shipment_id, label=create_label(shipment_id, shipment))
            except Rejected:
                close(shipment_id, "rejected")
                return
    notify_recipient.send(shipment_id)


@dramatiq.actor(queue_name="parcels")
def notify_recipient(shipment_id):
    with lock(f"lock:notify:{shipment_id}") as acquired:
        if not acquired or not (shipment := take_up(shipment_id)):
            return
        key = CurrentMessage.get_current_message().message_id if flaw("keys-by-message") else f"notify-{shipment_id}"
        try:
            send_notification(shipment_id, shipment, key)
        except Rejected:
            close(shipment_id, "unreachable")
        else:
            close(shipment_id, "notified")
