"""Speaks with Minos in JSON lines, and calls the functions that you give to serve(). It needs no change."""
import json
import os
import random
import sys
import traceback
from contextlib import closing, suppress
from http.client import HTTPConnection
from types import SimpleNamespace


class Refused(Exception):
    """Raise this only if the operation certainly did not happen. After any other error, it may have happened ("info").

    If your library retries, no error is certain: an earlier attempt may have taken effect.
    """


def decode(text):
    """Turns stored JSON into its value. Only None means an absent key.

    An empty or damaged text becomes a value that nobody has written. An error would hide it from Minos, as a failed read.
    """
    if not isinstance(text, (str, bytes, bytearray, memoryview)):
        return text
    text = text if isinstance(text, str) else bytes(text)
    try:
        value = json.loads(text if isinstance(text, str) else text.decode())
        json.dumps(value, allow_nan=False)
        return value
    except ValueError:
        return f"no JSON: {text!r}"


def fetch(server, port, method, path, body=None, headers=None):
    """Sends one HTTP request, and returns the body of its answer. Any status but 2xx is an error.

    Unlike urlopen, this follows no redirect. So ConnectionRefusedError means that this request was never sent.
    """
    with closing(HTTPConnection(server.host, port, timeout=server.timeout_s)) as connection:
        connection.request(method, path, body, headers or {})
        response = connection.getresponse()
        content = response.read()
    if not 200 <= response.status < 300:
        raise OSError(f"{method} {path} was answered with {response.status}: {content[:200]!r}")
    return content


def serve(connect, functions, draw=None, settled=None, judge=None, **description):
    """Answers the requests of Minos until its input ends.

    connect(server)           returns a new connection. server has host, hostname (for TLS), port, hosts and timeout_s.
                              Its node is the name of its node, and nodes has the host of each node by its name.
                              After an error, serve calls the connection's close(), and connects again.
    functions                 maps each name to a function(connection, key, input), which returns its output.
    draw(choice)              returns (name, input) or (name, input, key). choice has random, count, key, keys, completed.
    settled(connection)       returns whether the system has finished its work in the background.
    judge(history, check)     calls check(holds, kind, message, *operations) once for each case.
    description               further fields of the answer to describe, such as reads=["bookings"].
    """
    rule = {"draw": draw, "settled": settled, "judge": judge}
    for name in {"describe", "open", *rule}.intersection(functions):
        sys.exit(f'"{name}" is a request of Minos. Give your operation another name')

    names = [*functions, *(name for name, function in rule.items() if function is not None)]
    session = _Session(connect)

    def perform(request):
        name = request["f"]
        if name == "describe":
            return {"protocol": 2, "functions": names, **description}
        if name == "open":
            return session.open(request)
        if name == "draw":
            return _drawn(draw, request["input"])
        if name == "judge":
            return _judgement(judge, request["input"])
        if name == "settled":
            return session.call(lambda connection: bool(settled(connection)))
        return session.call(lambda connection: functions[name](connection, request.get("key"), request.get("input")))

    # Standard output carries the answers, so whatever your code prints goes to the log instead.
    answers, sys.stdout = sys.stdout, sys.stderr
    for line in sys.stdin:
        request = json.loads(line)
        try:
            answer = {"ok": perform(request)}
        except Refused as error:
            answer = {"fail": str(error)}
        except Exception as error:
            if request["f"] in rule:
                traceback.print_exc()
            answer = {"info": repr(error)}
        print(json.dumps({"id": request["id"], **answer}), file=answers, flush=True)

    # The threads of a library must not keep the process alive.
    os._exit(0)


class _Session:
    """Keeps one connection, and replaces it after an error. A late reply must not pass for the next one."""

    def __init__(self, connect):
        self.connect = connect
        self.server = None
        self.connection = None

    def open(self, request):
        node, hosts = request["node"], request["nodes"]
        self.server = SimpleNamespace(
            node=node,
            nodes=hosts,
            host=hosts.get(node),
            hostname=request.get("hostnames", {}).get(node),
            port=request["ports"].get(node),
            hosts=list(hosts.values()),
            timeout_s=request["timeout_ms"] / 1000,
        )
        self.drop()
        self.call(lambda connection: None)

    def call(self, function):
        if self.connection is None:
            try:
                self.connection = self.connect(self.server)
            except Exception as error:
                raise Refused(f"not sent: {error!r}") from error
        try:
            return function(self.connection)
        except Exception:
            # Without a host, the library chooses its nodes, and so connects again by itself.
            if self.server.host is not None:
                self.drop()
            raise

    def drop(self):
        """A connection that stayed open would keep its locks, and its place at the server."""
        connection, self.connection = self.connection, None
        with suppress(Exception):
            connection.close()


def _drawn(draw, prompt):
    completed = [SimpleNamespace(**operation) for operation in prompt["completed"]]
    choice = SimpleNamespace(**{**prompt, "completed": completed}, random=random.Random(prompt["seed"]))
    return dict(zip(("f", "input", "key"), draw(choice)))


def _judgement(judge, history):
    judgement = {"checked": 0, "violations": []}

    def check(holds, kind, message, *operations):
        judgement["checked"] += 1
        if not holds:
            indices = [operation.index for operation in operations]
            judgement["violations"].append({"class": kind, "message": message, "operations": indices})

    judge([SimpleNamespace(**operation) for operation in history], check)
    return judgement
