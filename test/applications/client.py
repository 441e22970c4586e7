"""A client for each application of this folder. It sends each operation as POST /FUNCTION."""
import json
import sys
from urllib.request import Request, urlopen

with open("describe.json") as file:
    description = json.load(file)

for line in sys.stdin:
    request = json.loads(line)
    answer = {"ok": None}
    try:
        if request["f"] == "describe":
            answer = {"ok": description}
        elif request["f"] == "open":
            server = f"http://{request['nodes'][request['node']]}:8000"
            timeout_s = request["timeout_ms"] / 1000
        else:
            with urlopen(Request(f"{server}/{request['f']}", line.encode()), timeout=timeout_s) as response:
                answer = {"ok": json.load(response)}
    except Exception as error:
        is_unsent = isinstance(getattr(error, "reason", None), ConnectionRefusedError)
        answer = {"fail" if is_unsent else "info": str(error)}
    print(json.dumps({"id": request["id"], **answer}), flush=True)
