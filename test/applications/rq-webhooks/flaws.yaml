repeats-insert:
  mistake: The API repeats a failed INSERT under a new request id, although the database may have stored the first event.
  provoked_by: a lost answer to that INSERT
  symptom: duplicate
  guilty:
    - { service: api, request: "INSERT.*events" }

drops-refused:
  mistake: The sender for the older kind of receivers takes each status of error for a final rejection.
  provoked_by: a refused or throttled call
  only: on a branch that a quarter of the ids take
  symptom: lost
  guilty:
    - { service: worker, request: "POST /legacy" }

sweeps-once:
  mistake: The sweeper marks an overdue event as requeued before it enqueues the job, and never looks at such events again.
  provoked_by: any failure that leaves an event to the sweeper, and then one between its UPDATE and that of the worker
  only: on a recovery
  symptom: lost
  guilty:
    - { service: sweeper, request: "UPDATE.*events" }
    - { service: sweeper, request: "rq:" }
