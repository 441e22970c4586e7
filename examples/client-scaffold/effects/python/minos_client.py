"""A client of an application with effects, for Minos (docs/applications.md). Fill in the two TODOs.

If some effects are rows or messages, add a function "effects" below, which lists the ids of a key that have had one.
"""
import sys

import minos

# TODO: State what the application promises: "exactly-once", "at-least-once" or "at-most-once".
# Set "resubmit" if it recognises an id that it already has. Minos then repeats each submit that got no answer.
# Set "ordered" if the effects of a key keep their order.
# To set the provider's answer, add "routes": {"POST /charges": {"answer": {"id": "{{call}}"}}}.
# A route can have its own "promise", and "webhook": True if the provider reports on its calls.
OPTIONS = {"promise": "exactly-once", "resubmit": False, "ordered": False}


def submit(server, key, id):
    # TODO: Hand the number `id` to the application without retries or redirects, and return once it is accepted. For example:
    #   minos.fetch(server, 8000, "POST", f"/payments/{id}")
    # The port is the one inside the container. `key` is a name such as "k0", which can be the account.
    # Any error is safe, and leaves the outcome open. Raise minos.Refused only if the id was certainly not accepted.
    sys.exit("fill in submit() in minos_client.py")


# If the provider calls back, add a function "webhook" below, which fails unless the application acknowledges it. For example:
#   def webhook(server, key, report):
#       body = json.dumps({"id": report["event"], "charge": report["answer"]["id"]}).encode()
#       minos.fetch(server, 8000, "POST", "/webhook", body, {"Signature": hmac.new(b"secret", body, "sha256").hexdigest()})
minos.serve(
    connect=lambda server: server,
    functions={"submit": submit},
    workload={"name": "effects", "options": OPTIONS},
)
