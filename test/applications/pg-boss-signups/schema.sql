CREATE TABLE signups (
  id serial PRIMARY KEY,
  email text NOT NULL UNIQUE,
  seats integer NOT NULL,
  account_opened_at timestamptz,
  licensed_at timestamptz
);
