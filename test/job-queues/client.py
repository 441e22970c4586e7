"""Submits each id to the web server. The variable PROMISE says what the queue is to keep."""
import json, os, sys
from urllib.request import urlopen

workload = {"name": "effects", "options": {"promise": os.environ.get("PROMISE", "at-least-once")}}
for line in sys.stdin:
    request, answer = json.loads(line), {"ok": None}
    try:
        if request["f"] == "describe":
            answer = {"ok": {"functions": ["submit"], "workload": workload, "settings": ["PROMISE"]}}
        elif request["f"] == "open":
            server = f"http://{request['nodes'][request['node']]}:8000"
            timeout_s = request["timeout_ms"] / 1000
        else:
            urlopen(f"{server}/{request['input']}", b"", timeout_s).read()
    except Exception as error:
        is_unsent = isinstance(getattr(error, "reason", None), ConnectionRefusedError)
        answer = {"fail" if is_unsent else "info": str(error)}
    print(json.dumps({"id": request["id"], **answer}), flush=True)
