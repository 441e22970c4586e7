"""Correct. It returns each document as it came, and the rule compares both with the original.
The rule has no reads, but says when the system has settled."""
from kit import *

DOCUMENTS = [
    False, "", [], {}, 0, 2**53 - 1, -(2**53) + 1, 2**31, 0.1 + 0.2, 1e-9, "null", "\u2028\0\U0001f39f", "\ud83d", "x" * 70_000,
    {"__proto__": {"a": 1}}, {"constructor": None, "toJSON": 1}, {"edn": ":a"}, {"status": "mismatch", "observed": None},
    {"previous": 1.5}, {"password": "madeup-heron"}, [["r", "k0", None]],
]


def draw(choice):
    number = choice.count % len(DOCUMENTS)
    return "archive", [number, DOCUMENTS[number]]


def judge(history, check):
    for call in history:
        if call.f == "archive" and call.outcome == "ok":
            number, sent = call.input
            texts = {json.dumps(document, sort_keys=True) for document in (DOCUMENTS[number], sent, call.output)}
            check(len(texts) == 1, "changed document", f"Document {number} has changed.", call)


if not IS_NODE:
    client(["archive", "settled"], draw=draw, judge=judge)
serve(archive=lambda key, entry: entry[1], settled=lambda *_: True)
