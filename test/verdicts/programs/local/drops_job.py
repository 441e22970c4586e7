"""Wrong: it drops a job after its last try. retrying.py describes the variants. A blind one hides its ids."""
from retrying import *

queue(lambda job: send(job, hides_id=VARIANT == "blind"))
