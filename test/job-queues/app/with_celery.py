"""Celery acknowledges a task before it runs it, or afterwards with ACKS_LATE=yes. It repeats a task whose call has failed."""
import os

from celery import Celery

import effect

app = Celery(broker="redis://queue")
app.conf.task_acks_late = os.environ["ACKS_LATE"] == "yes"
# By default, a task that nobody has acknowledged returns after an hour, and a dead worker can block that for five minutes.
app.conf.broker_transport_options = {
    "visibility_timeout": 3,
    "unacked_restore_interval": 1,
    "unacked_restore_throttle": 1,
    "unacked_mutex_expire": 3,
}
enqueue = app.task(effect.send_mail, autoretry_for=[Exception], max_retries=None, default_retry_delay=1).delay


def connect():
    app.connection().ensure_connection().release()


def work():
    app.worker_main(["worker", "--concurrency", "2", "--loglevel", "INFO"])
