"""Wrong: it promises an order, and puts a job at the end of the queue after its last try. retrying.py describes the
variants. A blind one calls nobody."""
from retrying import *

queue(lambda job: VARIANT == "blind" or send(job) or jobs.append(job), ordered=True)
