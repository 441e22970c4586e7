"""Submits orders under the promise in its argument, and states the answers of the two providers that have no mock."""
import json
import sys
from urllib.request import urlopen

routes = {
    "POST /v1/payment_intents*": {"answer": {"id": "pi_{{call}}", "object": "payment_intent"}, "same_body": True},
    "POST /api/chat.postMessage": {"answer": {"ok": True}},
    # A sender makes these calls when it starts, and they belong to no order.
    "POST / CreateTopic": {"effect": False},
    "POST / VerifyEmailIdentity": {"effect": False},
}
workload = {"name": "effects", "options": {"promise": sys.argv[1], "routes": routes}}

for line in sys.stdin:
    request = json.loads(line)
    answer = {"ok": None}
    try:
        if request["f"] == "describe":
            answer = {"ok": {"functions": ["submit"], "workload": workload}}
        elif request["f"] == "open":
            api = f"http://{request['nodes'][request['node']]}:8000"
        else:
            urlopen(f"{api}/{request['input']}", b"", 2).read()
    except Exception as error:
        answer = {"info": str(error)}
    print(json.dumps({"id": request["id"], **answer}), flush=True)
