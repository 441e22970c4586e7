sends-after-commit:
  mistake: The API sends the job after the transaction that stores the signup, and a repeated signup sends none.
  provoked_by: a lost answer to the COMMIT, a kill after it, or a failure of the statement that sends the job
  symptom: lost
  guilty:
    - { service: api, request: "COMMIT" }
    - { service: api, request: "pgboss" }

marks-before-call:
  mistake: The worker marks an account as opened before it calls the provider, and takes the mark back only after an error.
  provoked_by: a lost answer to that UPDATE, or a kill after it
  symptom: lost
  guilty:
    - { service: worker, request: "UPDATE.*signups.*account_opened_at" }

renews-key:
  mistake: The worker repeats a failed purchase of licences under a new idempotency key.
  provoked_by: a call that is carried out, and then gets an error or no answer
  only: on the branch of teams
  symptom: duplicate
  guilty:
    - { service: worker, request: "POST /licences" }

forgets-reminder:
  mistake: After a failed mail, the worker sends a job for later without waiting for it, and completes the present one.
  provoked_by: a failed mail, and then a failure of the statement that sends the later job
  only: on a retry
  symptom: lost
  guilty:
    - { service: worker, request: "INSERT INTO pgboss.job" }
