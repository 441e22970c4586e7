CREATE TABLE accounts (bank text, number int, balance int NOT NULL CHECK (balance >= 0), PRIMARY KEY (bank, number));
