"""Opens an issue for each id. Gitea tries each webhook only once, so even a repeat with the same key counts."""
import requests

import minos


def submit(server, key, id):
    url = f"http://anne:not-a-secret@{server.host}:3000/api/v1/repos/anne/shop/issues"
    requests.post(url, json={"title": f"Order {id}"}, timeout=server.timeout_s).raise_for_status()


minos.serve(
    connect=lambda server: server,
    functions={"submit": submit},
    workload={"name": "effects", "options": {"promise": "at-most-once", "idempotency_keys": False}},
)
