"""Correct. Like boot_id.py, but any one of many signs makes it believe that the machine has not booted again.
It ends if the clocks that count from the boot contradict each other, because they never do on a real machine."""
import ctypes, json, os, secrets, time
from store import *

libc = ctypes.CDLL(None)
IPC_CREAT = 0o1000


def read(file):
    with open(file) as opened:
        return opened.read()


def replace(name, data):
    with open(path("new"), "wb") as file:
        file.write(data)
    sync("new")
    os.rename(path("new"), path(name))
    sync(".")


def boot_time():
    """The time of the boot in whole seconds."""
    fields = (ctypes.c_long * 32)()
    libc.sysinfo(fields)
    uptime_s = time.clock_gettime(time.CLOCK_BOOTTIME)
    assert abs(fields[0] - uptime_s) < 3, "sysinfo contradicts the clock"
    assert abs(float(read("/proc/uptime").split()[0]) - uptime_s) < 3, "/proc/uptime contradicts the clock"
    assert time.monotonic() < uptime_s + 3, "the monotonic clock is older than the boot"
    return int(read("/proc/stat").split("btime ")[1].split()[0])


class Indexed(Store):
    def __init__(self):
        super().__init__()
        earlier = json.loads(read(path("boot"))) if os.path.exists(path("boot")) else {}
        key = earlier.get("key") or 1 + secrets.randbelow(2**30)
        mark = f"/dev/shm/minos-test-{key}"
        now = {"key": key, "id": read("/proc/sys/kernel/random/boot_id"), "time": boot_time()}

        signs = {
            "boot id": earlier.get("id") == now["id"],
            "boot time": earlier.get("time") == now["time"],
            "written since the boot": earlier.get("written_at", 0) > now["time"],
            "file in /dev/shm": os.path.exists(mark),
            "System V segment": libc.shmget(key, 0, 0) >= 0,
        }
        print("same boot:", [name for name, holds in signs.items() if holds], flush=True)
        if any(signs.values()):
            self.values = dict(parse(read(path("index")).encode())[0])

        content = b"".join(record(*pair) for pair in self.values.items())
        replace("log", content)
        replace("index", content)
        replace("boot", json.dumps({**now, "written_at": time.time()}).encode())
        open(mark, "w").close()
        libc.shmget(key, 1, IPC_CREAT | 0o600)
        self.log, self.index = (os.open(path(name), os.O_WRONLY | os.O_APPEND) for name in ("log", "index"))

    def put(self, key, value):
        super().put(key, value)
        write(self.index, record(key, value))


serve(Indexed())
