"""Sends a mail for each id to an alias, which Postfix must forward."""
import smtplib

import minos


def submit(server, key, id):
    mail = f"From: bob@client.test\r\nTo: orders@shop.test\r\nSubject: Order {id}\r\n\r\nThank you.\r\n"
    with smtplib.SMTP(server.host, 25, "client.test", timeout=server.timeout_s) as connection:
        connection.sendmail("bob@client.test", "orders@shop.test", mail)


minos.serve(
    connect=lambda server: server,
    functions={"submit": submit},
    workload={"name": "effects", "options": {"promise": "at-least-once"}},
)
