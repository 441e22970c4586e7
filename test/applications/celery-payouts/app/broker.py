"""This module configures Celery, and a plain client of the same Valkey."""
import redis
from celery import Celery
from redis.backoff import NoBackoff
from redis.retry import Retry

from settings import BROKER_URL

QUEUE = "payouts"

celery = Celery("payouts", broker=BROKER_URL)
celery.conf.update(
    task_default_queue=QUEUE,
    task_ignore_result=True,
    task_acks_late=True,
    task_publish_retry_policy={"max_retries": 1, "interval_start": 0},
    worker_prefetch_multiplier=8,
    worker_enable_remote_control=False,
    # A worker ends after two retries and is restarted, because Celery's pauses between further ones would grow to 30 s.
    broker_connection_max_retries=2,
    broker_connection_retry_on_startup=True,
    broker_transport_options={
        "socket_timeout": 3,
        "socket_connect_timeout": 2,
        "health_check_interval": 2,
        "visibility_timeout": 10,
        "max_retries": 1,
        "interval_start": 0.2,
    },
)

valkey = redis.Redis.from_url(BROKER_URL, socket_timeout=2, socket_connect_timeout=2, retry=Retry(NoBackoff(), 0))


def enqueue(payout_id):
    celery.send_task("pay", args=[payout_id], ignore_result=True)
