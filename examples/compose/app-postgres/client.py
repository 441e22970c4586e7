"""A client of the application for Minos. It talks to one server, and never to the database."""
import json
import sys
from urllib.request import Request, urlopen

for line in sys.stdin:
    request = json.loads(line)
    answer = {"ok": None}
    try:
        if request["f"] == "describe":
            answer = {"ok": {"functions": ["get", "put"]}}
        elif request["f"] == "open":
            items = f"http://{request['nodes'][request['node']]}:8000/items/"
            timeout_s = request["timeout_ms"] / 1000
        else:
            body = json.dumps(request["input"]).encode() if request["f"] == "put" else None
            call = Request(items + request["key"], body, {"Content-Type": "application/json"}, method=request["f"].upper())
            with urlopen(call, timeout=timeout_s) as response:
                answer = {"ok": json.load(response)}
    except Exception as error:
        is_unsent = isinstance(getattr(error, "reason", None), ConnectionRefusedError)
        answer = {"fail" if is_unsent else "info": str(error)}
    print(json.dumps({"id": request["id"], **answer}), flush=True)
