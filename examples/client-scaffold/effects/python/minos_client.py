"""A client of an application with effects, for Minos (docs/applications.md). Fill in the two TODOs.

If the effects are rows or messages, and no calls to a provider, add a function "effects" below, which lists the ids of a key that have had one.
"""
import sys

import minos

# TODO: State what the application promises: "exactly-once", "at-least-once" or "at-most-once".
# Set "resubmit" if it recognises an id that it already has. Minos then repeats each submit that got no answer.
# Set "ordered" if the effects of a key keep their order.
# To set the provider's answer, add "routes": {"POST /charges": {"answer": {"id": "{{call}}"}}}.
OPTIONS = {"promise": "exactly-once", "resubmit": False, "ordered": False}


def submit(server, key, id):
    # TODO: Hand the number `id` to the application without retries or redirects, and return once it is accepted. For example:
    #   minos.fetch(server, 8000, "POST", f"/payments/{id}")
    # The port is the one inside the container. `key` is a name such as "k0", which can be the account.
    # Any error is safe, and leaves the outcome open. Raise minos.Refused only if the id was certainly not accepted.
    sys.exit("fill in submit() in minos_client.py")


minos.serve(
    connect=lambda server: server,
    functions={"submit": submit},
    workload={"name": "effects", "options": OPTIONS},
)
