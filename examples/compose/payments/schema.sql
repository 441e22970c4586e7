create table payments (id bigint primary key, account text not null);
create table outbox (position bigserial primary key, payment bigint not null);
