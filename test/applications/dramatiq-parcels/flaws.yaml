removes-held-first:
  mistake: The scheduler removes a shipment from the held ones before it adds it to the open ones.
  provoked_by: a lost answer at the ZREM, an error or a lost request at the ZADD, or a kill of the scheduler between the two
  only: for held shipments, which are a third of the ids
  symptom: lost
  guilty:
    - { service: scheduler, request: "ZREM.*shipments:held" }
    - { service: scheduler, request: "ZADD.*shipments:open" }
  other_fix: releases-after-sending

trusts-lock-holder:
  mistake: A worker that finds the label's lock taken removes the shipment from the open ones, although the lock may be that of its own failed try.
  provoked_by: a lost answer at the SET of the lock
  only: on a retry
  symptom: lost
  guilty:
    - { service: worker, request: "SET.*lock:label" }
    - { service: worker, request: "ZREM.*shipments:open" }

reconnect-drops-key:
  mistake: The carrier's client repeats a call on a new connection with new headers, which lack the idempotency key.
  provoked_by: a lost or late answer to the purchase of a label
  only: on a retry
  symptom: duplicate
  guilty:
    - { service: worker, request: "POST.*/labels" }

keys-by-message:
  mistake: The notification's idempotency key is the id of Dramatiq's message, which survives a retry, but changes when the scheduler enqueues the shipment again.
  provoked_by: a kill of the worker between the notification and the HSET that closes the shipment
  only: on a recovery by the scheduler
  symptom: duplicate
  guilty:
    - { service: worker, request: "POST.*/notifications" }
