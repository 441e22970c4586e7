"""A client of the application for Minos. It talks to one server, and never to the database."""
import json
import sys
from contextlib import closing
from http.client import HTTPConnection


def send(method, path, body=None):
    """Sends one request, and follows no redirect. So a refused connection means that nothing was sent."""
    with closing(HTTPConnection(host, 8000, timeout=timeout_s)) as connection:
        connection.request(method, path, body, {"Content-Type": "application/json"})
        response = connection.getresponse()
        content = response.read()
    if not 200 <= response.status < 300:
        raise OSError(f"HTTP {response.status} {response.reason}")
    return content


def decode(text):
    """Passes an empty or damaged value on as one that nobody has written. An error would hide it from Minos."""
    try:
        return json.loads(text.decode())
    except ValueError:
        return f"no JSON: {text!r}"


for line in sys.stdin:
    request = json.loads(line)
    answer = {"ok": None}
    try:
        if request["f"] == "describe":
            answer = {"ok": {"functions": ["get", "put"]}}
        elif request["f"] == "open":
            host = request["nodes"][request["node"]]
            timeout_s = request["timeout_ms"] / 1000
        elif request["f"] == "put":
            send("PUT", "/items/" + request["key"], json.dumps(request["input"]))
        else:
            answer = {"ok": decode(send("GET", "/items/" + request["key"]))}
    except Exception as error:
        is_unsent = isinstance(error, ConnectionRefusedError)
        answer = {"fail" if is_unsent else "info": str(error)}
    print(json.dumps({"id": request["id"], **answer}), flush=True)
