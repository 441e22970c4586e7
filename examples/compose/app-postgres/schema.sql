create table items (key text primary key, value jsonb not null);
