-- Postfix 3.7 asks for LATIN1, and a database in SQL_ASCII needs no conversion for that.
CREATE DATABASE mail ENCODING 'SQL_ASCII' LOCALE 'C' TEMPLATE template0;
\connect mail

CREATE TABLE aliases (address text PRIMARY KEY, destination text NOT NULL);
INSERT INTO aliases VALUES ('orders@shop.test', 'anne@home.test');
