CREATE TABLE entries (position serial PRIMARY KEY, account text NOT NULL, payment int NOT NULL);
