"""A client of Jar. With LOCAL_PORT=PORT it dials that port of localhost, as many libraries do by default.
With SLOW_START=FILE it refuses writes until that file, which the first write makes, is three seconds old."""
import json, os, socket, sys, time

line = None


def ask(request):
    line.write(request + "\n")
    line.flush()
    word, _, rest = line.readline().strip().partition(" ")
    if word != "ok":
        raise OSError(rest or "the connection has ended")
    return json.loads(rest)


def is_starting():
    path = os.environ.get("SLOW_START")
    if path:
        open(path, "a").close()
    return bool(path) and time.time() < os.path.getmtime(path) + 3


def bank(f, key, x):
    """A whole bank is one value, so this is atomic only with --concurrency 1."""
    balances = ask(f"get {key}") or [x["opening"]] * 8
    if f == "balances":
        return balances
    if balances[x["from"]] < x["amount"]:
        return False
    balances[x["from"]] -= x["amount"]
    balances[x["to"]] += x["amount"]
    ask(f"put {key} {json.dumps(balances, separators=(',', ':'))}")
    return True


for text in sys.stdin:
    request = json.loads(text)
    answer = {"id": request["id"], "ok": None}
    try:
        if request["f"] == "describe":
            answer["ok"] = {"functions": ["get", "put", "transfer", "balances"]}
        elif request["f"] == "open":
            if "LOCAL_PORT" in os.environ:
                address = ("localhost", int(os.environ["LOCAL_PORT"]))
            else:
                address = (request["nodes"][request["node"]], request["ports"].get(request["node"]) or 7001)
            timeout = request["timeout_ms"] / 1000
            line = None
        if request["f"] != "describe" and line is None:
            try:
                line = socket.create_connection(address, timeout).makefile("rw")
            except OSError as error:
                answer = {"id": request["id"], "fail": str(error)}
        if line and request["f"] == "get":
            answer["ok"] = ask(f"get {request['key']}")
        elif request["f"] == "put" and is_starting():
            answer = {"id": request["id"], "fail": "no writes yet"}
        elif line and request["f"] == "put":
            ask(f"put {request['key']} {json.dumps(request['input'])}")
        elif line and request["f"] in ("transfer", "balances"):
            answer["ok"] = bank(request["f"], request["key"], request["input"])
    except OSError as error:
        line, answer = None, {"id": request["id"], "info": str(error)}
    print(json.dumps(answer), flush=True)
