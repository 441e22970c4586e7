"""A service that stores items in PostgreSQL. With CACHE_SECONDS, each server remembers what it has read."""
import os
import time

from flask import Flask, jsonify, request
from psycopg.types.json import Jsonb
from psycopg_pool import ConnectionPool

CACHE_SECONDS = float(os.environ.get("CACHE_SECONDS", 0))

app = Flask(__name__)
pool = ConnectionPool(os.environ["DATABASE_URL"], kwargs={"autocommit": True}, max_size=8, timeout=1, open=True)
cache = {}


def query(sql, *values):
    with pool.connection() as connection:
        row = connection.execute(sql, values).fetchone()
    return row and row[0]


@app.get("/items/<path:key>")
def read(key):
    value, expiry = cache.get(key, (None, 0))
    if expiry <= time.monotonic():
        value = query("select value from items where key = %s", key)
        cache[key] = (value, time.monotonic() + CACHE_SECONDS) if CACHE_SECONDS else (None, 0)
    return jsonify(value)


@app.put("/items/<path:key>")
def write(key):
    upsert = "insert into items values (%s, %s) on conflict (key) do update set value = excluded.value returning key"
    query(upsert, key, Jsonb(request.json))
    cache.pop(key, None)  # The other server does not hear of this.
    return jsonify(None)
