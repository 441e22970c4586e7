CREATE TABLE payments (id integer PRIMARY KEY, account text, charge text, paid boolean DEFAULT false, mailed boolean DEFAULT false);
CREATE TABLE ledger (payment integer, account text);
