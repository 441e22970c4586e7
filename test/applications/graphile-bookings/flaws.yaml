swallows-error-in-transaction:
  mistake: The API ignores an error of an optional INSERT without a savepoint, so its COMMIT silently rolls back the booking that it accepts.
  provoked_by: an error at the INSERT of the points, which aborts the transaction
  only: for the bookings of members, which are a third of the ids
  symptom: lost
  guilty:
    - { service: api, request: "INSERT.*loyalty_points" }
  other_fix: requires-points-first

saves-reference-late:
  mistake: The worker draws a random idempotency key, and stores it only with the outcome of the charge.
  provoked_by: an error or a lost request at the UPDATE after the charge, or a kill of the worker between the two
  symptom: duplicate
  guilty:
    - { service: worker, request: "POST.*/charges" }

chains-outside-transaction:
  mistake: The worker marks a booking as paid and adds the job for its confirmation in two transactions, and a retry skips a paid booking.
  provoked_by: a lost answer at the UPDATE after the charge, an error or a lost request at add_job, or a kill of the worker between the two
  symptom: lost
  guilty:
    - { service: worker, request: "UPDATE.*bookings" }
    - { service: worker, request: "SELECT.*add_job" }

drops-throttled-mail:
  mistake: The worker takes each status below 500 from the mail provider for final, and completes its job.
  provoked_by: the status 429 for a confirmation
  symptom: lost
  guilty:
    - { service: worker, request: "POST.*/emails" }
