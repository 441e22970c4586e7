"""A client with a rule of its own, for Minos (docs/applications.md#a-rule-of-your-own). As an example, the rule is that no seat is sold twice."""
import sys

import minos


def connect(server):
    # TODO: Return a new connection to server.host. Set server.timeout_s as its time-out, and turn off retries and redirects.
    sys.exit("fill in connect() in minos_client.py")


def book(connection, key, seat):
    # TODO: Replace this by the operations of your application. Return its answer, such as whether the seat was sold.
    # Raise minos.Refused only if the operation certainly did not happen.
    sys.exit("fill in book() in minos_client.py")


def draw(choice):
    # Operations that follow each other want the same few seats, so that they compete.
    return "book", choice.count // 20 + choice.random.randrange(3)


def judge(history, check):
    # TODO: Replace this by your rule. An operation whose outcome is "info" may or may not have happened.
    first_sales = {}
    for sale in history:
        if sale.f == "book" and sale.outcome == "ok" and sale.output:
            first = first_sales.setdefault((sale.key, sale.input), sale)
            check(first is sale, "sold twice", f"Seat {sale.input} of {sale.key} was sold twice.", first, sale)


# TODO: To notice lost data, add a function that reads what a key holds, and name it as in reads=["tickets"].
# Minos calls it after faults and at the end of the run, and judge() sees its answers.
minos.serve(connect, {"book": book}, draw=draw, judge=judge)
