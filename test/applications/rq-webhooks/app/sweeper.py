"""Enqueues each event again whose job was lost, or has failed."""
import time

from shared import FLAWS, enqueue, query, queue

CHANGE = "state = 'requeued'" if "sweeps-once" in FLAWS else "due_at = now() + interval '3 s'"
OVERDUE = f"""UPDATE events SET {CHANGE} WHERE state = 'pending' AND id IN (
    SELECT id FROM events WHERE state = 'pending' AND due_at < now() ORDER BY due_at LIMIT 10) RETURNING id"""

while True:
    time.sleep(0.5)
    try:
        # Behind a backlog, each event is overdue, and its repeats would fill the queue faster than the workers drop them.
        if queue.count >= 5:
            continue
        for (event,) in query(OVERDUE):
            enqueue(event)
    except Exception as error:
        print(f"could not enqueue the overdue events: {error!r}")
