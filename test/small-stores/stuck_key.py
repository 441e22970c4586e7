"""Wrong. After a restart, the first key of its log stays locked, so it refuses each write of that key."""
from store import *

store = Store()
locked_key = next(iter(store.values), None)


class Locked:
    get = store.get

    def put(self, key, value):
        if key == locked_key:
            raise PermissionError("the key is locked")
        store.put(key, value)


serve(Locked())
