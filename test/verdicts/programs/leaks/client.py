"""A client that keeps its registers in files, for tests that are only about what the nodes print."""
import json, pathlib, sys

for line in sys.stdin:
    request = json.loads(line)
    file = pathlib.Path(f"{request.get('key')}.register")
    if request["f"] == "put":
        file.write_text(json.dumps(request["input"]))
    outputs = {"describe": {"functions": ["get", "put"]}, "get": json.loads(file.read_text()) if file.exists() else None}
    print(json.dumps({"id": request["id"], "ok": outputs.get(request["f"])}), flush=True)
