"""The mailer sends each receipt at least once, unless the mail server rejects it for good."""

import os
import smtplib
import ssl
from contextlib import closing, suppress
from email.message import EmailMessage

from common import database, flawed, log, work

CLAIM = """
    UPDATE receipts SET due_at = now() + interval '5 seconds'
    WHERE reference = (
        SELECT reference FROM receipts WHERE state = 'queued' AND due_at <= now() ORDER BY due_at LIMIT 1 FOR UPDATE SKIP LOCKED
    )
    RETURNING reference, email, cents
"""

tls = ssl.create_default_context()


def deliver(message):
    with closing(smtplib.SMTP(os.environ["SMTP_HOST"], int(os.environ["SMTP_PORT"]), "wallets.example", timeout=4)) as smtp:
        smtp.starttls(context=tls)
        smtp.login(os.environ["SMTP_USER"], os.environ["SMTP_PASSWORD"])
        smtp.send_message(message)
        with suppress(OSError):
            smtp.quit()


def is_bounce(error):
    if flawed("bounces-deferred-mail"):
        return True
    if isinstance(error, smtplib.SMTPRecipientsRefused):
        return all(code >= 500 for code, _ in error.recipients.values())
    return error.smtp_code >= 500


def send(receipt):
    message = EmailMessage()
    message["From"] = "Wallets <receipts@wallets.example>"
    message["To"] = receipt.email
    message["Subject"] = f"Your receipt for top-up {receipt.reference}"
    message.set_content(f"We have added EUR {receipt.cents / 100:.2f} to your wallet. Thank you!")
    try:
        deliver(message)
        state = "sent"
    except (smtplib.SMTPRecipientsRefused, smtplib.SMTPDataError) as error:
        if not is_bounce(error):
            raise
        log.warning("The receipt for %s has bounced: %r", receipt.reference, error)
        state = "bounced"
    with database() as db:
        db.execute("UPDATE receipts SET state = %s WHERE reference = %s AND state = 'queued'", [state, receipt.reference])


if __name__ == "__main__":
    work(CLAIM, send)
