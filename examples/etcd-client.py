# A client for etcd's JSON gateway: minos run --system etcd --client "python3 examples/etcd-client.py"
import http.client, json, sys
from base64 import b64decode, b64encode

def encode(text): return b64encode(text.encode()).decode()

def decode(stored):
    try: return json.loads(stored.decode())
    except ValueError: return f"no JSON: {stored!r}"  # An error would hide a damaged value from Minos.

def post(path, body):
    try:
        db.request("POST", "/v3/kv/" + path, json.dumps(body))
        answer = json.load(db.getresponse())
    except Exception:
        db.close()  # A late reply must not pass for the next one.
        raise
    if "error" in answer: raise IOError(answer["error"])
    return answer

def perform(request):
    global db
    f, given = request["f"], request.get("input")
    if f == "describe": return {"functions": ["get", "put", "cas"]}
    if f == "open":
        host, port = request["nodes"][request["node"]], request["ports"][request["node"]]
        db = http.client.HTTPConnection(host, port, timeout=request["timeout_ms"] / 1000)
        return None
    key = encode(request["key"])
    pair = lambda value: {"key": key, "value": encode(json.dumps(value))}
    if f == "get":
        found = post("range", {"key": key}).get("kvs")
        return decode(b64decode(found[0].get("value", ""))) if found else None
    if f == "put":
        post("put", pair(given))
        return None
    compare = {"target": "VALUE", **pair(given["expected"])}
    done = post("txn", {"compare": [compare], "success": [{"request_put": pair(given["new"])}]})
    return {"status": "ok" if done.get("succeeded") else "mismatch"}

for line in sys.stdin:
    request = json.loads(line)
    try: answer = {"ok": perform(request)}
    except ConnectionRefusedError as error: answer = {"fail": str(error)}  # Nothing was sent.
    except Exception as error: answer = {"info": repr(error)}
    print(json.dumps({"id": request["id"], **answer}), flush=True)
