CREATE TABLE IF NOT EXISTS topups (
  reference text PRIMARY KEY,
  wallet text NOT NULL,
  cents integer NOT NULL CHECK (cents > 0),
  customer text NOT NULL,
  payment_method text NOT NULL,
  email text NOT NULL,
  state text NOT NULL DEFAULT 'new' CHECK (state IN ('new', 'processing', 'paid', 'declined')),
  payment_intent text,
  due_at timestamptz NOT NULL DEFAULT now()
);
CREATE INDEX IF NOT EXISTS topups_due ON topups (due_at) WHERE state = 'new';

-- The ledger is only appended to, and a wallet's balance is the sum of its entries.
CREATE TABLE IF NOT EXISTS ledger (
  entry bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
  wallet text NOT NULL,
  reference text NOT NULL,
  cents integer NOT NULL
);
CREATE INDEX IF NOT EXISTS ledger_wallet ON ledger (wallet, entry);

-- Stripe may report one change in two events, so the key is the type and the object rather than the event's id.
CREATE TABLE IF NOT EXISTS handled_events (
  type text,
  object text,
  PRIMARY KEY (type, object)
);

CREATE TABLE IF NOT EXISTS receipts (
  reference text PRIMARY KEY REFERENCES topups,
  email text NOT NULL,
  cents integer NOT NULL,
  state text NOT NULL DEFAULT 'queued' CHECK (state IN ('queued', 'sent', 'bounced')),
  due_at timestamptz NOT NULL DEFAULT now()
);
CREATE INDEX IF NOT EXISTS receipts_due ON receipts (due_at) WHERE state = 'queued';
