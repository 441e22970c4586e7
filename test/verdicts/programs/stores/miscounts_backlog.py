"""Wrong: a follower that gets many entries at once counts its keys wrongly, which only its digest shows.

VARIANT=blind leaves the bug, and n2 gives no digest. With VARIANT=spared, the bug takes a larger backlog."""
from store import VARIANT, Refused, Store, name


class MiscountsBacklog(Store):
    error = 0

    def take(self, entries):
        if len(entries) >= (50 if VARIANT == "spared" else 8) and VARIANT != "fixed":
            self.error = 1
        super().take(entries)

    def digest(self):
        if VARIANT == "blind" and name == "n2":
            raise Refused("no such command")
        digest = super().digest()
        digest["data"]["count"] = len(self.values) + self.error
        return digest


MiscountsBacklog().serve()
