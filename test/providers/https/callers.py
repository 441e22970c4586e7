"""Calls each provider once through its own library, which keeps its built-in address, and prints how that went."""
import smtplib
import ssl
import urllib.request

import boto3
import httpx
import requests
import slack_sdk
import stripe


def mail(smtp):
    smtp.login("shop", "made-up")
    return smtp.sendmail("shop@example.com", "buyer@example.com", "Subject: Receipt\n\nThank you.")


def starttls():
    smtp = smtplib.SMTP("smtp.mail.example", 587)
    smtp.starttls(context=ssl.create_default_context())
    return mail(smtp)


def sns():
    keys = {"aws_access_key_id": "made-up", "aws_secret_access_key": "made-up"}
    return boto3.client("sns", region_name="us-east-1", **keys).publish(TopicArn="topic", Message="paid")["MessageId"]


calls = {
    "stripe": lambda: stripe.StripeClient("sk_test_made_up").v1.payment_intents.create({"amount": 1}).id,
    "slack": lambda: slack_sdk.WebClient("xoxb-made-up").chat_postMessage(channel="shop", text="paid"),
    "boto3": sns,
    "httpx": lambda: httpx.post("https://api.pay.example").raise_for_status(),
    "requests": lambda: requests.post("https://api.pay.example", {"grant_type": "password"}).json()["access_token"],
    "urllib": lambda: urllib.request.urlopen("https://api.pay.example", b""),
    "starttls": starttls,
    "smtps": lambda: mail(smtplib.SMTP_SSL("smtp.mail.example", context=ssl.create_default_context())),
}
for name, call in calls.items():
    call()
    print(f"accepted: {name}", flush=True)
