"""Posts each id to the list, whose member must get it."""
import smtplib

import minos


def submit(server, key, id):
    mail = f"From: anne@home.test\r\nTo: news@lists.test\r\nSubject: Order {id}\r\n\r\nThank you.\r\n"
    with smtplib.LMTP(server.host, 8024, "client.test", timeout=server.timeout_s) as connection:
        connection.sendmail("anne@home.test", "news@lists.test", mail)


minos.serve(
    connect=lambda server: server,
    functions={"submit": submit},
    workload={"name": "effects", "options": {"promise": "at-least-once"}},
)
