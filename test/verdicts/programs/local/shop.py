"""Charges each order. VARIANT chooses a habit or a mistake:
captures        Correct. It captures each charge by the provider's id.
captures-twice  Wrong. It captures each charge twice, without a key.
names-previous  Correct. Each charge also names the order before it.
old-orders      Correct. Soon after its start, it charges three orders from before the run.
new-key         Wrong at a provider that stores errors. It takes a new key after three of them.
insists         Wrong at a provider that refuses an order for good. It tries that order until it succeeds.
impatient       Wrong at a provider that answers 409. It tries again at once, with a new key after a conflict."""
import threading
from urllib.error import HTTPError
from urllib.request import ProxyHandler, Request, build_opener
from kit import *

opener, errors, previous = build_opener(ProxyHandler({})), {}, None


def call(target, body, headers):
    return json.load(opener.open(Request(os.environ["MINOS_SERVICE_URL"] + target, json.dumps(body).encode(), headers), timeout=1))


def charge(order):
    statuses = errors.setdefault(order, [])
    is_renewed = {"new-key": statuses.count(500) >= 3, "impatient": 409 in statuses}.get(VARIANT, False)
    body = {"order": order, "follows": previous if VARIANT == "names-previous" else None}
    name = call("/charges", body, {"Idempotency-Key": f"{order}-{is_renewed}"})["id"]
    for _ in range({"captures": 1, "captures-twice": 2}.get(VARIANT, 0)):
        call(f"/charges/{name}/capture", {}, {"Idempotency-Key": name} if VARIANT == "captures" else {})


def send(order):
    global previous
    try:
        charge(order)
    except OSError as error:
        errors[order].append(error.code if isinstance(error, HTTPError) else 0)
        return VARIANT == "impatient" and send(order)
    previous = order
    return True


if VARIANT == "old-orders":
    for old_order in [1, 2, 3]:
        threading.Timer(0.6 * old_order, send, [old_order]).start()


def insist(order):
    while not send(order):
        time.sleep(0.1)
    return True


outbox(insist if VARIANT == "insists" else send, routes=json.loads(os.environ.get("ROUTES", "{}")))
