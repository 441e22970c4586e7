# A client command for the workload `log-transactions`, written after docs/models.md#transactions-on-logs. Its argument
# is the port on which a test serves the methods of transactional-log.ts, one JSON line for each call.
import json
import socket
import sys


class ServerError(Exception):
    pass


server = None
# By key: the producer with that transactional id, and the position of its consumer.
sessions = {}


def call(method, *arguments):
    server.write(json.dumps([method, arguments]) + "\n")
    server.flush()
    reply = json.loads(server.readline())
    if "error" in reply:
        raise ServerError(reply["error"])
    return reply["result"]


def transact(key, order):
    has_asked_for_commit = False
    try:
        if key not in sessions:
            producer = {"id": key, "epoch": call("initialize", key)}
            sessions[key] = (producer, call("committedOffset", key, False) or 0)
        producer, position = sessions[key]

        consume = order["consume"]
        start = {"from": position, "isolation": order["isolation"]}
        consumed = call("fetch", key, start, consume["max"]) if consume else []
        outputs = [[consume["to"], f"{order['id']}:{offset}:{value}"] for offset, value in consumed]
        offsets = [call("send", producer, log, value) for log, value in order["sends"] + outputs]
        if consumed:
            call("sendOffset", producer, consumed[-1][0] + 1)

        has_asked_for_commit = order["end"] == "commit"
        call("end", producer, has_asked_for_commit)
        if has_asked_for_commit and consumed:
            sessions[key] = (producer, consumed[-1][0] + 1)
        return {"ok": {"consumed": consumed, "offsets": offsets}}
    except ServerError as error:
        sessions.pop(key, None)
        return {"info" if has_asked_for_commit else "fail": str(error)}


for line in sys.stdin:
    request = json.loads(line)
    if request["f"] == "describe":
        answer = {"ok": {"functions": ["transact", "poll", "committed-offset"]}}
    elif request["f"] == "open":
        server = socket.create_connection(("127.0.0.1", int(sys.argv[1]))).makefile("rw")
        answer = {"ok": None}
    elif request["f"] == "transact":
        answer = transact(request["key"], request["input"])
    elif request["f"] == "poll":
        answer = {"ok": call("fetch", request["key"], request["input"])}
    else:
        answer = {"ok": call("committedOffset", request["key"], True)}
    print(json.dumps({"id": request["id"], **answer}), flush=True)
