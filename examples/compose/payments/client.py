"""A client of the payment service for Minos. It submits payments, and Minos counts their charges."""
import json, sys
from contextlib import closing
from http.client import HTTPConnection


def send(method, path):
    """Sends one request, and follows no redirect. So a refused connection means that nothing was sent."""
    with closing(HTTPConnection(host, 8000, timeout=timeout_s)) as connection:
        connection.request(method, path)
        response = connection.getresponse()
        content = response.read()
    if not 200 <= response.status < 300:
        raise OSError(f"HTTP {response.status} {response.reason}")
    return content


workload = {"name": "effects", "options": {"promise": "exactly-once", "resubmit": True}}
for line in sys.stdin:
    request, answer = json.loads(line), {"ok": None}
    try:
        if request["f"] == "describe":
            answer = {"ok": {"functions": ["submit"], "workload": workload}}
        elif request["f"] == "open":
            host = request["nodes"][request["node"]]
            timeout_s = request["timeout_ms"] / 1000
        else:
            send("POST", f"/payments/{request['key']}/{request['input']}")
    except Exception as error:
        is_unsent = isinstance(error, ConnectionRefusedError)
        answer = {"fail" if is_unsent else "info": str(error)}
    print(json.dumps({"id": request["id"], **answer}), flush=True)
