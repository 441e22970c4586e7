create table sales (show text, seat int, customer int, has_ticket boolean default false, primary key (show, seat));
create index on sales (show) where not has_ticket;
