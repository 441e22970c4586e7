"""What each job does: one call to the outside service."""
import os
from urllib.request import Request, urlopen


def send_mail(mail):
    headers = {"Idempotency-Key": f"mail-{mail}"} if os.environ["PROMISE"] == "exactly-once" else {}
    urlopen(Request(f"{os.environ['MINOS_SERVICE_URL']}/mails/{mail}", b"", headers), timeout=10).read()
