"""Places an order for each id. Every third order is a gift."""
import json, sys
from contextlib import closing
from http.client import HTTPConnection

ROUTES = {"POST /charges": {"effect": True}, "POST /shipments": {"effect": True}}
OPTIONS = {"promise": "exactly-once", "resubmit": True, "idempotency_keys": ["Idempotency-Key"], "routes": ROUTES}


def send(method, path, body=None):
    with closing(HTTPConnection(host, 8000, timeout=timeout_s)) as connection:
        connection.request(method, path, body and json.dumps(body))
        response = connection.getresponse()
        if response.status >= 300:
            raise OSError(f"HTTP {response.status} {response.reason}")
        return json.load(response)


for line in sys.stdin:
    request, answer = json.loads(line), {"ok": None}
    try:
        if request["f"] == "describe":
            answer = {"ok": {"functions": ["submit", "settled"], "workload": {"name": "effects", "options": OPTIONS}}}
        elif request["f"] == "open":
            host = request["nodes"][request["node"]]
            timeout_s = request["timeout_ms"] / 1000
        elif request["f"] == "settled":
            answer = {"ok": send("GET", "/backlog") == 0}
        else:
            order = {"reference": str(request["input"]), "customer": request["key"], "isGift": request["input"] % 3 == 0}
            send("POST", "/orders", order)
    except Exception as error:
        answer = {"fail" if isinstance(error, ConnectionRefusedError) else "info": str(error)}
    print(json.dumps({"id": request["id"], **answer}), flush=True)
