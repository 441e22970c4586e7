"""This module calls the carrier and the messaging service."""
import os

import urllib3

from store import flaw

http = urllib3.PoolManager(maxsize=6, retries=False, timeout=urllib3.Timeout(total=2.5))


class Rejected(Exception):
    """The provider will never accept this request."""


class Unavailable(Exception):
    """The provider may accept this request later."""


def parse(response):
    if response.status == 422:
        raise Rejected
    if response.status >= 300:
        raise Unavailable(f"The provider has answered {response.status}.")
    return response.json()


def create_label(shipment_id, shipment):
    url = f"{os.environ['CARRIER_URL']}/labels"
    body = {"shipment": shipment_id, "shop": shipment["shop"], "grams": int(shipment["grams"])}
    headers = {"Idempotency-Key": f"label-{shipment_id}"}
    try:
        response = http.request("POST", url, json=body, headers=headers)
    except urllib3.exceptions.HTTPError:
        # The carrier closes idle connections, so a second try on a new one usually works.
        fresh = {"Connection": "close"}
        response = http.request("POST", url, json=body, headers=fresh if flaw("reconnect-drops-key") else headers | fresh)
    return parse(response)["id"]


def send_notification(shipment_id, shipment, key):
    body = {"shipment": shipment_id, "shop": shipment["shop"], "tracking": shipment["label"]}
    parse(http.request("POST", f"{os.environ['MESSAGING_URL']}/notifications", json=body, headers={"Idempotency-Key": key}))
