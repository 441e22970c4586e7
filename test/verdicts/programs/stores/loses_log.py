"""Wrong: after a restart, n1 has forgotten its log, and ends when a follower asks for an entry that it lacks."""
import os, traceback
import store


class Forgetful(store.Store):
    def read_log(self):
        return b""

    def perform(self, link, function, key, value):
        if function == "pull" and value > len(self.entries):
            try:
                self.entries[value - 1]
            except IndexError:
                traceback.print_exc()
                os._exit(1)
        return super().perform(link, function, key, value)


(Forgetful if store.name == "n1" else store.Store)().serve()
