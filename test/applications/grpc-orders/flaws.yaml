declines-when-unavailable:
  mistake: The service orders repeats a call only after INTERNAL or a time-out, and takes each other status for a declined payment.
  provoked_by: UNAVAILABLE, or a connection that breaks before billing has got the call
  symptom: lost
  guilty:
    - { service: orders, request: "Billing/Charge" }

takes-error-for-repeat:
  mistake: The service billing takes each error of PostgreSQL at its INSERT for the violation of the unique key, and reports success.
  provoked_by: an error at that INSERT, also one with which PgBouncer reports a lost server
  symptom: lost
  guilty:
    - { service: billing, request: "INSERT INTO payments" }
