"""Wrong: each sale empties the file of tickets, and writes it anew. retrying.py describes the variants. The rule of a
blind one looks for reads that its client no longer makes, and a spared one has renamed the file."""
from kit import *


def judge(history, check):
    answered = [operation for operation in history if operation.outcome == "ok"]
    for read in [operation for operation in answered if operation.f == ("seats" if VARIANT == "blind" else "tickets")]:
        for sale in answered:
            if sale.f == "book" and sale.key == read.key and sale.return_ms < read.call_ms:
                check(sale.input in read.output, "missing ticket", f"Seat {sale.input} has no ticket.", sale, read)


if not IS_NODE:
    client(["book", "tickets"], judge=judge, reads=["tickets"])
file_name = path("sales" if VARIANT == "spared" else "tickets")
tickets = [json.loads(line) for line in open(file_name)] if os.path.exists(file_name) else []


def book(show, seat):
    with open(file_name, "a" if VARIANT == "fixed" else "w") as file:
        file.writelines(json.dumps(ticket) + "\n" for ticket in [*([] if VARIANT == "fixed" else tickets), [show, seat]])
    tickets.append([show, seat])


serve(book=book, tickets=lambda show, _: [seat for sold_show, seat in tickets if sold_show == show])
