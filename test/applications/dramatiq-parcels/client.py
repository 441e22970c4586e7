"""This client ships a parcel for each id."""
import json, sys, zlib
from contextlib import closing
from http.client import HTTPConnection

OPTIONS = {
    "promise": "exactly-once",
    "resubmit": False,
    "idempotency_keys": ["Idempotency-Key"],
    "routes": {"POST /labels": {"effect": True}, "POST /notifications": {"effect": True}},
}


def post(path, body):
    with closing(HTTPConnection(host, 8000, timeout=timeout_s)) as connection:
        connection.request("POST", path, json.dumps(body), {"Content-Type": "application/json"})
        response = connection.getresponse()
        if response.status >= 300:
            raise OSError(f"HTTP {response.status} {response.reason}")


def submit(key, id):
    # The checksum varies the requests, and gives a repeated id the same body.
    draw = zlib.crc32(str(id).encode())
    post("/shipments", {"id": id, "shop": key, "grams": 100 + draw % 4999, "hold_s": 1 if draw % 3 == 0 else 0})


for line in sys.stdin:
    request, answer = json.loads(line), {"ok": None}
    try:
        if request["f"] == "describe":
            answer = {"ok": {"functions": ["submit"], "workload": {"name": "effects", "options": OPTIONS}}}
        elif request["f"] == "open":
            host = request["nodes"][request["node"]]
            timeout_s = request["timeout_ms"] / 1000
        elif request["f"] == "submit":
            submit(request["key"], request["input"])
    except Exception as error:
        answer = {"fail" if isinstance(error, ConnectionRefusedError) else "info": str(error)}
    print(json.dumps({"id": request["id"], **answer}), flush=True)
