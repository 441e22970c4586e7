"""Correct. A thread beside the server logs a failed assertion in glibc's words, and then ends with an exception."""
import threading, time
from store import *


def evict():
    time.sleep(2)
    print("store: cache.c:12: evict: Assertion `used <= size' failed.", flush=True)
    raise LookupError("nothing to evict")


threading.Thread(target=evict).start()
serve(Store())
