"""A candidate of an election on etcd: minos run --system etcd --client "python3 examples/etcd-election.py"

The leader writes one key again and again, each time by a compare-and-set on its revision. Another candidate takes over
when it has seen the same revision for a whole lease. That is safe, because the leader counts its lease from the moment at
which it sent its write, and nobody can have seen that write earlier.

`--set COUNT_FROM=answer` plants the usual mistake: the leader counts from the answer, which may have been on its way for long.
"""
import http.client
import json
import os
import sys
import threading
import time
from base64 import b64encode

COUNTS_FROM_ANSWER = os.environ.get("COUNT_FROM") == "answer"


class Candidate:
    def __init__(self, address, key, lease_s):
        self.address = address
        self.key = b64encode(key.encode()).decode()
        self.lease_s = lease_s
        # The number of the latest tenure, and when its lease ends. One assignment changes both at once.
        self.lease = (0, 0.0)
        threading.Thread(target=self.compete, daemon=True).start()

    def tenure(self):
        # The clock is read now. A flag that a timer clears would still be set when the process wakes up from a pause.
        number, ends_at = self.lease
        return number if time.monotonic() < ends_at else None

    def compete(self):
        own_revision = seen_revision = seen_at = None
        while True:
            try:
                found = self.post("range", {"key": self.key}).get("kvs")
                revision = found[0]["mod_revision"] if found else "0"
                if revision != seen_revision:
                    seen_revision, seen_at = revision, time.monotonic()
                if revision in ("0", own_revision) or time.monotonic() - seen_at > self.lease_s:
                    own_revision = self.write(revision)
            except (OSError, http.client.HTTPException, ValueError) as error:
                print(repr(error), file=sys.stderr)
            time.sleep(self.lease_s / 20)

    def write(self, revision):
        """Takes or renews the lease, unless the key has changed. Returns the new revision, or None."""
        sent_at = time.monotonic()
        compare = {"key": self.key, "target": "MOD", "mod_revision": revision}
        answer = self.post("txn", {"compare": [compare], "success": [{"request_put": {"key": self.key}}]})
        if not answer.get("succeeded"):
            return None

        number = self.tenure() or self.lease[0] + 1
        counted_from = time.monotonic() if COUNTS_FROM_ANSWER else sent_at
        self.lease = (number, counted_from + self.lease_s)
        return answer["header"]["revision"]

    def post(self, path, body):
        connection = http.client.HTTPConnection(*self.address, timeout=self.lease_s)
        try:
            connection.request("POST", "/v3/kv/" + path, json.dumps(body))
            answer = json.load(connection.getresponse())
        finally:
            connection.close()
        if "error" in answer:
            raise OSError(answer["error"])
        return answer


candidates = {}
for line in sys.stdin:
    request = json.loads(line)
    output = None
    if request["f"] == "describe":
        output = {"functions": ["leads"], "settings": ["COUNT_FROM"]}
    elif request["f"] == "open":
        address = request["nodes"][request["node"]], request["ports"][request["node"]]
    else:
        key = request["key"]
        if key not in candidates:
            candidates[key] = Candidate(address, key, request["input"]["lease_ms"] / 1000)
        output = candidates[key].tenure()
    print(json.dumps({"id": request["id"], "ok": output}), flush=True)
