"""A client of an application with effects, for Minos (docs/applications.md). Fill in the two TODOs.

Name your provider's mock in x-minos.outside, or call MINOS_SERVICE_URL. If its effects are rows or messages instead, add a
function "effects" below, which returns the ids of a key that have had their effect.
"""
import sys

import minos

# TODO: State what the application promises: "exactly-once", "at-least-once" or "at-most-once".
# Set "resubmit" if it recognises an id that it already has, and "ordered" if the effects of a key keep their order.
OPTIONS = {"promise": "exactly-once", "resubmit": False, "ordered": False}


def submit(server, key, id):
    # TODO: Hand the number `id` to the application at server.host, within server.timeout_s, and without retries.
    # Return once it is accepted. Raise minos.Refused only if it certainly was not, as after a refused connection.
    sys.exit("fill in submit() in minos_client.py")


minos.serve(
    connect=lambda server: server,
    functions={"submit": submit},
    workload={"name": "effects", "options": OPTIONS},
)
