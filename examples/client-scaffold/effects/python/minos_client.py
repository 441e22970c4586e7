"""A client of an application with effects, for Minos (docs/applications.md). Fill in the two TODOs.

Minos plays your provider. compose.minos.yml leads the calls to it, by ${MINOS_SERVICE_URL} in a variable or by x-minos.outside.
If the effects are rows or messages instead, add a function "effects" below, which lists the ids of a key that have had one.
"""
import sys

import minos

# TODO: State what the application promises: "exactly-once", "at-least-once" or "at-most-once".
# Set "resubmit" if it recognises an id that it already has, and "ordered" if the effects of a key keep their order.
# To set the provider's answer, add "routes": {"POST /charges": {"answer": {"id": "{{call}}"}}}.
OPTIONS = {"promise": "exactly-once", "resubmit": False, "ordered": False}


def submit(server, key, id):
    # TODO: Hand the number `id` to the application at server.host, within server.timeout_s, and without retries.
    # server.host has no port, so add the one inside the container. `key` is a name such as "k0", which can be the account.
    # Return once it is accepted. Raise minos.Refused only if it certainly was not, as after a refused connection.
    sys.exit("fill in submit() in minos_client.py")


minos.serve(
    connect=lambda server: server,
    functions={"submit": submit},
    workload={"name": "effects", "options": OPTIONS},
)
