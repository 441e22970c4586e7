"""Correct: heartbeats advance the position, and n2 is always a little behind."""
from kit import *

if not IS_NODE:
    client(["get", "put", "digest"])
log = os.open(path("../../../shared.log"), os.O_CREAT | os.O_RDWR | os.O_APPEND)


def state():
    lines = os.pread(log, 1 << 20, 0).split(b"\n")[:-1]
    return {"position": len(lines), "data": dict(map(json.loads, lines))}


frozen = state() if life() > 1 and "/n2/" in sys.argv[1] else None
serve(
    get=lambda key, _: state()["data"].get(key),
    put=lambda key, value: os.write(log, json.dumps([key, value]).encode() + b"\n") and None,
    digest=lambda *_: {**state(), "position": state()["position"] + 10000 * (int(time.monotonic()*10) - 3 * ("/n2/" in sys.argv[1]))},
)
