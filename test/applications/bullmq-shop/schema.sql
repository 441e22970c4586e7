CREATE TABLE orders (
  id serial PRIMARY KEY,
  reference text NOT NULL UNIQUE,
  customer text NOT NULL,
  is_gift boolean NOT NULL,
  state text NOT NULL DEFAULT 'new',
  created_at timestamptz NOT NULL DEFAULT now(),
  queued_at timestamptz
);
CREATE INDEX ON orders (created_at) WHERE queued_at IS NULL;

CREATE TABLE vouchers (
  order_id integer PRIMARY KEY REFERENCES orders,
  code uuid NOT NULL
);
