"""Wrong. It renews its lease on the thread that answers, as an event loop would, and keeps its belief after a time-out."""
from kit import *


class Candidate:
    link, count, leads, due = None, 0, False, 0

    def compete(self, link):
        self.link = link

    def tenure(self):
        if self.link is not None and time.monotonic() > self.due:
            self.renew()
        return self.count if self.leads else None

    def renew(self):
        self.due = time.monotonic() + 0.2
        try:
            has_lease = self.link.ask("acquire", None, os.getpid())
            self.count += has_lease and not self.leads
            self.leads = has_lease
        except TimeoutError:
            pass  # This is the bug.
        except OSError:
            self.leads = False


election(Candidate)
