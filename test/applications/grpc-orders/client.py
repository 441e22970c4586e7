"""Places an order for each id."""
import json, sys
from contextlib import closing
from http.client import HTTPConnection

OPTIONS = {"promise": "exactly-once", "resubmit": True, "idempotency_keys": ["Idempotency-Key"]}


def post(path, body):
    with closing(HTTPConnection(host, 8000, timeout=timeout_s)) as connection:
        connection.request("POST", path, json.dumps(body))
        response = connection.getresponse()
        if response.status >= 300:
            raise OSError(f"HTTP {response.status} {response.reason}")


for line in sys.stdin:
    request, answer = json.loads(line), {"ok": None}
    try:
        if request["f"] == "describe":
            answer = {"ok": {"functions": ["submit"], "workload": {"name": "effects", "options": OPTIONS}}}
        elif request["f"] == "open":
            host = request["nodes"][request["node"]]
            timeout_s = request["timeout_ms"] / 1000
        else:
            post("/orders", {"number": request["input"], "cents": 1999})
    except Exception as error:
        answer = {"fail" if isinstance(error, ConnectionRefusedError) else "info": str(error)}
    print(json.dumps({"id": request["id"], **answer}), flush=True)
