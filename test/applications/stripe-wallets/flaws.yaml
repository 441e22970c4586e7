marks-event-afterwards:
  mistake: The webhook's handler credits the wallet in one transaction, and only then notes the event as handled, so a redelivery credits it again.
  provoked_by: a lost answer at the COMMIT, an error or a lost request at the INSERT into handled_events, a kill between them, or two deliveries at once
  symptom: duplicate
  guilty:
    - { service: api, request: "INSERT INTO ledger" }
    - { service: api, request: "COMMIT" }
    - { service: api, request: "(INSERT INTO|SELECT.*) handled_events" }

bounces-deferred-mail:
  mistake: The mailer takes each refusal of a mail for a bounce, even a temporary one, and never sends that receipt again.
  provoked_by: an answer of 450 or 451 to the mail
  symptom: lost
  guilty:
    - { service: mailer, request: "MAIL" }
