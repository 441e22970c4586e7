"""A client of the payment service for Minos. It submits payments, and Minos counts their charges."""
import json, sys
from urllib.request import urlopen

workload = {"name": "effects", "options": {"promise": "exactly-once", "resubmit": True}}
for line in sys.stdin:
    request, answer = json.loads(line), {"ok": None}
    try:
        if request["f"] == "describe":
            answer = {"ok": {"functions": ["submit"], "workload": workload}}
        elif request["f"] == "open":
            payments = f"http://{request['nodes'][request['node']]}:8000/payments"
            timeout_s = request["timeout_ms"] / 1000
        else:
            urlopen(f"{payments}/{request['key']}/{request['input']}", b"", timeout_s).read()
    except Exception as error:
        is_unsent = isinstance(getattr(error, "reason", None), ConnectionRefusedError)
        answer = {"fail" if is_unsent else "info": str(error)}
    print(json.dumps({"id": request["id"], **answer}), flush=True)
