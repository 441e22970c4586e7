CREATE TABLE events (
  id serial PRIMARY KEY,
  request_id uuid NOT NULL UNIQUE,
  account text NOT NULL,
  invoice bigint NOT NULL,
  state text NOT NULL DEFAULT 'pending',
  due_at timestamptz NOT NULL DEFAULT now() + interval '3 s'
);
CREATE INDEX ON events (due_at) WHERE state = 'pending';
