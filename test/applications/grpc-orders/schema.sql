CREATE TABLE orders (
  number bigint PRIMARY KEY,
  cents bigint NOT NULL,
  state text NOT NULL DEFAULT 'open',
  due_at timestamptz NOT NULL DEFAULT now()
);

CREATE TABLE payments (
  order_number bigint PRIMARY KEY,
  cents bigint NOT NULL,
  currency text NOT NULL,
  intent text,
  due_at timestamptz NOT NULL DEFAULT now()
);
