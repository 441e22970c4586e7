"""Each function sets up a provider's own library, and returns the function that sends one order. None knows of Minos."""


def stripe():
    from stripe import StripeClient

    intents = StripeClient("made-up", base_addresses={"api": "http://stripe.example"}, max_network_retries=2).v1.payment_intents

    def send(order):
        fields = {"metadata": {"order": order}}
        intent = intents.create({"amount": 999, "currency": "eur", **fields}, {"idempotency_key": f"create-{order}"})
        intents.capture(intent.id, fields, {"idempotency_key": f"capture-{order}"})

    return send


def slack():
    from slack_sdk import WebClient
    from slack_sdk.http_retry import all_builtin_retry_handlers

    client = WebClient("made-up", "http://slack.example/api/", retry_handlers=all_builtin_retry_handlers())
    return lambda order: client.chat_postMessage(channel="orders", text=f"Order {order} has shipped.")


def client_of_aws(service):
    import boto3

    return boto3.Session("made-up", "made-up", region_name="eu-west-1").client(service, endpoint_url="http://moto:5000")


def sns():
    client = client_of_aws("sns")
    topic = client.create_topic(Name="orders.fifo", Attributes={"FifoTopic": "true"})["TopicArn"]
    return lambda order: client.publish(
        TopicArn=topic, Message=f"order {order}", MessageGroupId="orders", MessageDeduplicationId=str(order)
    )["MessageId"]


def mail_of(order):
    from email.message import EmailMessage

    mail = EmailMessage()
    mail["From"] = "shop@example.com"
    mail["To"] = "buyer@example.com"
    mail["Subject"] = f"Order {order} has shipped"
    mail.set_content("Thank you.")
    return mail


def ses():
    client = client_of_aws("ses")
    client.verify_email_identity(EmailAddress="shop@example.com")
    return lambda order: client.send_raw_email(RawMessage={"Data": bytes(mail_of(order))})["MessageId"]


def smtp():
    from smtplib import SMTP

    def send(order):
        with SMTP("mail", 1025, "shop", timeout=2) as connection:
            connection.send_message(mail_of(order))

    return send
