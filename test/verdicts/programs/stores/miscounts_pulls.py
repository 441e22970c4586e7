"""Wrong: a follower still counts a request as open after it has failed, which only its assertion shows.

VARIANT=blind leaves the bug, and removes the assertion. With VARIANT=spared, the follower dials past the proxy."""
import json, os, socket, time
import store
from store import VARIANT, Link, Refused, Store, folder, name

ADDRESS_FILE = os.path.join(folder, "../../leader.json")


def always(condition, message):
    fields = {"id": message, "message": message, "assert_type": "always", "hit": True, "must_hit": True}
    with open(os.environ["ANTITHESIS_SDK_LOCAL_OUTPUT"], "a") as file:
        print(json.dumps({"antithesis_assert": {**fields, "condition": condition}}), file=file)


class DirectLink(Link):
    def connect(self):
        return socket.create_connection(tuple(json.load(open(ADDRESS_FILE))), 1).makefile("rw")


class MiscountsPulls(Store):
    Link = DirectLink if VARIANT == "spared" else Link

    def follow(self):
        link, open_count, has_pulled = self.Link(), 0, False
        while True:
            try:
                open_count += 1
                self.take(link.ask("pull", None, len(self.entries)))
                open_count, has_pulled = open_count - 1, True
                if VARIANT != "blind":
                    always(open_count == 0, "no request is open")
            except (OSError, Refused):
                if VARIANT == "fixed" or not has_pulled:
                    open_count -= 1
                time.sleep(0.05)


if name == "n1" and VARIANT == "spared":
    with open(ADDRESS_FILE + ".new", "w") as file:
        json.dump(store.leader, file)
    os.rename(ADDRESS_FILE + ".new", ADDRESS_FILE)
MiscountsPulls().serve()
