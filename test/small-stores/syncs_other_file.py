"""Wrong. Its log goes to the disk by O_DIRECT and is synced once a second. Each put syncs only a text log."""
import time
from blocks import *


class Direct(Blocks):
    def __init__(self):
        super().__init__(os.O_DIRECT)
        self.audit = os.open(path("audit.txt"), os.O_WRONLY | os.O_CREAT | os.O_APPEND)
        self.synced_at = 0

    def put(self, key, value):
        write(self.audit, f"put {key}\n".encode())
        os.fsync(self.audit)
        super().put(key, value)

    def save(self, offset, length):
        if time.monotonic() - self.synced_at > 1:
            os.fdatasync(self.log)
            self.synced_at = time.monotonic()


serve(Direct())
