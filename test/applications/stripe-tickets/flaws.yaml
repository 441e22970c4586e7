leaves-key-to-sdk:
  mistake: The worker gives Stripe's SDK no idempotency key, and the one that the SDK draws does not outlast the call.
  provoked_by: a kill after the charge, or a failure of the UPDATE that stores it
  symptom: duplicate
  guilty:
    - { service: worker, request: "POST /v1/payment_intents" }

reads-order-unlocked:
  mistake: The handler of the webhook reads whether the order is paid without locking its row.
  provoked_by: two deliveries of one webhook at the same time
  symptom: duplicate
  guilty:
    - { service: api, request: "SELECT.*FROM orders" }
    - { service: api, request: "webhook" }
