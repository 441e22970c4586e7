"""Correct at most once, 5 mails a second."""
from kit import *
def send(job):
    post("/mails", {"mail": job}); time.sleep(0.2); return True
outbox(send, promise="at-most-once")
