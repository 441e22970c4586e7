ignores-enqueue-error:
  mistake: The API only logs an error of the queue, and marks the order as queued all the same.
  provoked_by: an error answer of Valkey to the script that adds the job
  symptom: lost
  guilty:
    - { service: api, request: "EVAL" }

skips-unread-order:
  mistake: The worker takes an order that it could not read for one that was deleted, and completes its job.
  provoked_by: an error, a lost request or a lost answer at the SELECT
  symptom: lost
  guilty:
    - { service: worker, request: "SELECT.*orders" }
  other_fix: locks-order

key-per-attempt:
  mistake: The idempotency key of a charge contains the number of the job's attempt.
  provoked_by: any failure after the provider has charged, and before the order is marked as paid
  symptom: duplicate
  guilty:
    - { service: worker, request: "POST /charges" }

replaces-voucher:
  mistake: Each attempt stores a new code for the voucher of a gift, and issues that code.
  provoked_by: any failure after the provider has issued the voucher, and before the gift is marked as packed
  only: on the branch of gifts
  symptom: duplicate
  guilty:
    - { service: worker, request: "POST /vouchers" }

gives-up-shipping:
  mistake: If the carrier refuses an order in a repeated attempt, the worker marks it as undeliverable.
  provoked_by: two refusals of the shipment, or a refusal for some seconds
  only: on a retry
  symptom: lost
  guilty:
    - { service: worker, request: "POST /shipments" }
