CREATE TABLE payouts (
  id bigint PRIMARY KEY,
  seller text NOT NULL,
  cents integer NOT NULL CHECK (cents > 0),
  state text NOT NULL DEFAULT 'pending' CHECK (state IN ('pending', 'sending', 'paid', 'rejected', 'failed')),
  transfer_key uuid NOT NULL DEFAULT gen_random_uuid(),
  transfer_id text,
  -- A worker owns a payout in the state 'sending' until this time.
  leased_until timestamptz,
  -- The reconciler enqueues an open payout again after this time.
  due_at timestamptz NOT NULL DEFAULT now() + interval '5 seconds'
);

CREATE INDEX open_payouts ON payouts (due_at) WHERE state IN ('pending', 'sending');
