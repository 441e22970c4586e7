"""Huey removes a job from its queue before it runs it, and by default does not retry."""
import os

from huey import RedisHuey

import effect

huey = RedisHuey("mails", host="queue", results=False)
enqueue = huey.task()(effect.send_mail)


def connect():
    huey.pending_count()


def work():
    os.execvp("python", ["python", "-m", "huey.bin.huey_consumer", "with_huey.huey", "--workers", "2", "--quiet"])
