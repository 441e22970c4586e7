"""Wrong. After 50 requests it refuses 19 of 20, as a server does that has leaked its workers.
Only the process that creates the file WORN_FILE has this bug, so that one run of a hunt is bad and the others are good."""
import itertools, os
from store import *

requests = itertools.count()
try:
    os.close(os.open(os.environ["WORN_FILE"], os.O_CREAT | os.O_EXCL))
    wears_out = True
except FileExistsError:
    wears_out = False


def admit():
    number = next(requests)
    if wears_out and number >= 50 and number % 20 != 0:
        raise PermissionError("no worker is free")


class WearingOut(Store):
    def get(self, key):
        admit()
        return super().get(key)

    def put(self, key, value):
        admit()
        super().put(key, value)


serve(WearingOut())
