"""A client of a store, for Minos (docs/own-system.md). Fill in the three TODOs."""
import json
import sys

import minos


def connect(server):
    # TODO: Return a new connection to server.host, at the port inside the container.
    # Set server.timeout_s as the time-out, and turn off retries and redirects.
    # If an operation takes several requests, turn off reconnects too. `minos check-system` tests both.
    sys.exit("fill in connect() in minos_client.py")


def get(db, key):
    # TODO: Return the text that is stored under key, even if it is empty. Return None only if the key is absent.
    sys.exit("fill in get() in minos_client.py")


def put(db, key, text):
    # TODO: Store text under key. Any error is safe, and leaves the outcome open.
    # Raise minos.Refused only if the write certainly did not happen.
    sys.exit("fill in put() in minos_client.py")


minos.serve(
    connect=connect,
    functions={
        "get": lambda db, key, _: minos.decode(get(db, key)),
        "put": lambda db, key, value: put(db, key, json.dumps(value)),
        # You can add more functions here, such as cas, setup or status. docs/clients.md describes them.
    },
    # Set this if your library chooses a node by itself, and connect to server.hosts.
    routes=False,
    # The variables of the environment that `--set NAME=VALUE` may set, such as "READS".
    settings=[],
)
