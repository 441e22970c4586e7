"""Wrong: a follower stops copying the log if the leader is away for long. Clients do not notice, because n1 answers them.

VARIANT=blind leaves the bug, and reports no position. With VARIANT=spared, the follower is more patient."""
import time
from store import VARIANT, Link, Refused, Store, name

PATIENCE_S = {"spared": 5, "fixed": float("inf")}.get(VARIANT, 0.7)


class StopsFollowing(Store):
    def follow(self):
        link, answered = Link(), float("inf")
        while time.monotonic() - answered < PATIENCE_S:
            try:
                self.take(link.ask("pull", None, len(self.entries)))
                answered = time.monotonic()
            except (OSError, Refused):
                time.sleep(0.05)

    def perform(self, link, function, key, value):
        if function == "digest" or (function == "status" and VARIANT == "blind"):
            return {} if function == "status" else None
        if function == "get" and name != "n1":
            return link.ask(function, key, value)
        return super().perform(link, function, key, value)


StopsFollowing().serve()
