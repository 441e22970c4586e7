"""A candidate of an election, for Minos (docs/applications.md#elections-and-locks). Fill in the two TODOs."""
import sys

import minos

# TODO: State the lease of your library. Faults last up to three times as long.
LEASE_MS = 2000


class Candidate:
    def __init__(self, server, key, lease_s):
        # The number of the current tenure, or None while this candidate does not lead.
        self.tenure = None
        self.tenures = 0
        # TODO: Let your library compete for the lock `key` at server.host, in the background and for ever.
        # It must call self.elected() where your application begins to lead, and self.deposed() where it stops.
        sys.exit("fill in Candidate in minos_client.py")

    def elected(self):
        self.tenures += 1
        self.tenure = self.tenures

    def deposed(self):
        self.tenure = None


candidates = {}


def leads(server, key, input):
    # A process joins the election only now, because Minos also opens processes that are no candidates.
    if key not in candidates:
        candidates[key] = Candidate(server, key, input["lease_ms"] / 1000)
    return candidates[key].tenure


minos.serve(
    connect=lambda server: server,
    functions={"leads": leads},
    workload={"name": "election", "options": {"lease_ms": LEASE_MS}},
)
