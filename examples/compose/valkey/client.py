"""A client of a Valkey cluster for Minos. The library finds the primary of each key."""
import json
import sys

from valkey.cluster import ClusterNode, ValkeyCluster
from valkey.exceptions import ClusterDownError, ConnectionError

cluster = None


def decode(text):
    """Passes an empty or damaged value on as one that nobody has written. An error would hide it from Minos."""
    try:
        return json.loads(text.decode())
    except ValueError:
        return f"no JSON: {text!r}"


def perform(f, key=None, input=None, nodes=None, timeout_ms=None, **_):
    global cluster
    if f == "describe":
        return {"functions": ["get", "put", "cas"], "routes": True}
    if f == "open":
        cluster = ValkeyCluster(
            startup_nodes=[ClusterNode(address, 6379) for address in nodes.values()],
            socket_timeout=timeout_ms / 1000,
            # By default the library sends a write again if its answer is lost, so it may apply twice.
            cluster_error_retry_attempts=0,
        )
    elif f == "get":
        stored = cluster.get(key)
        return None if stored is None else decode(stored)
    elif f == "put":
        cluster.set(key, json.dumps(input))
    elif f == "cas":
        expected = json.dumps(input["expected"])
        old = cluster.execute_command("SET", key, json.dumps(input["new"]), "IFEQ", expected, "GET", get=True)
        if old is None:
            return {"status": "not-found"}
        return {"status": "ok"} if old == expected.encode() else {"status": "mismatch", "observed": decode(old)}
    else:
        raise ValueError(f"no function {f}")


for line in sys.stdin:
    request = json.loads(line)
    try:
        answer = {"ok": perform(**request)}
    except Exception as error:
        is_unsent = isinstance(error, ConnectionError) and isinstance(error.__context__, ConnectionRefusedError)
        outcome = "fail" if is_unsent or isinstance(error, ClusterDownError) else "info"
        answer = {outcome: f"{type(error).__name__}: {error}"}
    print(json.dumps({"id": request["id"], **answer}), flush=True)
