marks-request-early:
  mistake: The API marks a request as seen in Valkey before it stores the payout, and so accepts the repeat of a failed request without storing it.
  provoked_by: an error or a lost request at the INSERT, or a kill of the API between the SET and the INSERT
  only: when the caller submits the id again
  symptom: lost
  guilty:
    - { service: api, request: "SET.*request:" }
    - { service: api, request: "INSERT.*payouts" }
  other_fix: trusts-primary-key

claim-never-expires:
  mistake: The worker claims only pending payouts, so a payout stays in the state 'sending' for ever if its owner never calls the bank.
  provoked_by: a lost answer at the UPDATE that claims the payout, or a kill of the worker between that and the call
  symptom: lost
  guilty:
    - { service: worker, request: "UPDATE.*payouts" }
    - { service: worker, request: "POST.*/v1/transfers" }

rotates-key-after-500:
  mistake: The worker believes that a transfer with the status 500 has not happened, and retries it with a new idempotency key.
  provoked_by: a transfer that is carried out, and answered with 500
  symptom: duplicate
  guilty:
    - { service: worker, request: "POST.*/v1/transfers" }

retries-run-out:
  mistake: The task keeps Celery's default of three retries, and its failure handler then takes the payout away from the reconciler.
  provoked_by: a bank that refuses one id for more than four seconds
  only: after the last retry
  symptom: lost
  guilty:
    - { service: worker, request: "POST.*/v1/transfers" }
