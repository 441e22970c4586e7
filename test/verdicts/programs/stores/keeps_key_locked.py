"""Wrong: after its first restart, the leader takes no write of the key that it had written last. The next restart repairs that."""
from store import Refused, Store, count_in, path

is_broken = count_in(path("lives")) == 2


class KeepsKeyLocked(Store):
    def __init__(self):
        super().__init__()
        self.locked = [key for _, key, _, _ in self.entries if not key.startswith("once")][-1:] if is_broken else []

    def perform(self, link, function, key, value):
        if function == "put" and key in self.locked:
            raise Refused("the key is locked")
        return super().perform(link, function, key, value)


KeepsKeyLocked().serve()
