"""Dramatiq acknowledges a job after it has run, and gives the jobs of a worker without a heartbeat to the others."""
import os

import dramatiq
from dramatiq.brokers.redis import RedisBroker

import effect

# The chance is in millionths. With it, one command in ten looks for dead workers.
broker = RedisBroker(url="redis://queue", heartbeat_timeout=3_000, maintenance_chance=100_000)
dramatiq.set_broker(broker)
enqueue = dramatiq.actor(effect.send_mail, max_retries=None, min_backoff=100, max_backoff=1_000).send


def connect():
    broker.client.ping()


def work():
    os.execvp("python", ["python", "-m", "dramatiq", "with_dramatiq", "--processes", "1", "--threads", "2"])
