"""A client of the stores in test/verdicts/programs/stores, which take one JSON list on each line."""
import json, socket, sys

FUNCTIONS = ["get", "put", "bucket-put", "bucket-remove", "bucket-clear", "bucket-list"]
opened = None


def perform(request):
    global opened
    if request["f"] == "describe":
        return {"functions": FUNCTIONS}
    if request["f"] == "open":
        opened = request
        return None

    node = opened["node"]
    address = (opened["nodes"][node], opened["ports"][node])
    with socket.create_connection(address, opened["timeout_ms"] / 1000) as connection:
        connection.sendall(json.dumps([request["f"], request["key"], request.get("input")]).encode() + b"\n")
        return json.loads(connection.makefile().readline())["ok"]


for line in sys.stdin:
    request = json.loads(line)
    try:
        answer = {"ok": perform(request)}
    except ConnectionRefusedError as error:
        answer = {"fail": str(error)}
    except Exception as error:
        answer = {"info": repr(error)}
    print(json.dumps({"id": request["id"], **answer}), flush=True)
