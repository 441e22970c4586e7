"""Wrong. After a restart, it cannot read a key that was written only once, until that key is written again."""
import collections
from store import *


class Indexed(Store):
    def __init__(self):
        super().__init__()
        writes = collections.Counter(key for key, _ in parse(open(path("log"), "rb").read())[0])
        self.unindexed = {key for key, count in writes.items() if count == 1}

    def get(self, key):
        if key in self.unindexed:
            raise PermissionError("the index has no such block")
        return super().get(key)

    def put(self, key, value):
        super().put(key, value)
        self.unindexed.discard(key)


serve(Indexed())
