"""Correct. After a restart it replays its log slowly, then is read-only for a while, and its cache fills last."""
import os, time
from store import *

is_restart = os.path.exists(path("log"))
if is_restart:
    time.sleep(0.5)
began = time.monotonic()


def is_younger_than(seconds):
    return is_restart and time.monotonic() - began < seconds


class Recovering(Store):
    cached = set()

    def get(self, key):
        if key not in self.cached and is_younger_than(2):
            raise PermissionError("the cache is warming up")
        return super().get(key)

    def put(self, key, value):
        if is_younger_than(1):
            raise PermissionError("read-only until the log is checked")
        super().put(key, value)
        self.cached.add(key)


serve(Recovering())
