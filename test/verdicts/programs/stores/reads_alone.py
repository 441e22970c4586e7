"""Wrong: a follower that has not heard from the leader for a while answers from its own copy.

VARIANT=blind leaves the bug, and takes no writes, so that no read can be stale. With VARIANT=spared, the follower waits
longer before it answers alone."""
import time
from store import VARIANT, Refused, Store

PATIENCE_S = {"spared": 5, "fixed": float("inf")}.get(VARIANT, 0.3)


class ReadsAlone(Store):
    heard = float("inf")

    def take(self, entries):
        super().take(entries)
        self.heard = time.monotonic()

    def append(self, entry):
        if VARIANT == "blind":
            raise Refused("the store is read-only")
        super().append(entry)

    def perform(self, link, function, key, value):
        if function == "get" and time.monotonic() - self.heard > PATIENCE_S:
            return self.get(key)
        return super().perform(link, function, key, value)


ReadsAlone().serve()
