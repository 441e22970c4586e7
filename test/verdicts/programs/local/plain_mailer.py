"""Correct at most once."""
from kit import *
def send(job):
    post("/mails", {"mail": job}); return True
outbox(send, promise="at-most-once")
