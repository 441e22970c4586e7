CREATE TABLE orders (
  id bigint PRIMARY KEY,
  customer text NOT NULL,
  status text NOT NULL DEFAULT 'new',
  payment_intent text,
  next_attempt_at timestamptz NOT NULL DEFAULT now()
);
CREATE INDEX ON orders (next_attempt_at) WHERE payment_intent IS NULL;

CREATE TABLE tickets (
  code uuid PRIMARY KEY DEFAULT gen_random_uuid(),
  order_id bigint NOT NULL,
  customer text NOT NULL
);
