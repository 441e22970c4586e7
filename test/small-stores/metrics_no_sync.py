"""Wrong. It never syncs a write. Like many libraries, it reads the boot time, but only for its metrics."""
from store import *


class Unsynced(Store):
    def put(self, key, value):
        write(self.log, record(key, value))
        self.values[key] = value


print("boot_time_seconds", open("/proc/stat").read().split("btime ")[1].split()[0], flush=True)
serve(Unsynced())
