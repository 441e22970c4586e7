"""The API accepts payouts. A caller may repeat a request whose outcome it does not know."""
from contextlib import suppress

import psycopg
import waitress
from flask import Flask, request
from redis import RedisError

from broker import enqueue, valkey
from db import query
from settings import FLAWS, flaw

app = Flask(__name__)


def is_repeat(marker):
    # The marker only spares the database, so a request goes on without it.
    with suppress(RedisError):
        if flaw("marks-request-early"):
            return not valkey.set(marker, 1, nx=True, ex=3600)
        return valkey.exists(marker)
    return False


@app.post("/payouts")
def create_payout():
    match request.get_json():
        case {"id": int(payout_id), "seller": str(seller), "cents": int(cents)} if cents > 0:
            pass
        case _:
            return {"error": "A payout needs an id, a seller and a positive amount."}, 400

    if "trusts-primary-key" in FLAWS:
        query(
            "INSERT INTO payouts (seller, cents, id) VALUES (%s, %s, %s) ON CONFLICT ON CONSTRAINT payouts_pkey DO NOTHING",
            seller, cents, payout_id,
        )
    else:
        marker = f"request:{payout_id}"
        if is_repeat(marker):
            return {"id": payout_id}, 200
        query("INSERT INTO payouts (id, seller, cents) VALUES (%s, %s, %s) ON CONFLICT (id) DO NOTHING", payout_id, seller, cents)
        if not flaw("marks-request-early"):
            with suppress(RedisError):
                valkey.set(marker, 1, ex=3600)

    try:
        enqueue(payout_id)
    except Exception as error:
        app.logger.warning("Payout %s is left to the reconciler: %s", payout_id, error)
    return {"id": payout_id}, 202


@app.errorhandler(psycopg.Error)
def unavailable(error):
    app.logger.warning("The database has failed: %s", error)
    return {"error": "Please try again."}, 503


waitress.serve(app, host="0.0.0.0", port=8000, threads=8)
