CREATE TABLE bookings (
  id bigint PRIMARY KEY,
  guest text NOT NULL,
  nights integer NOT NULL CHECK (nights > 0),
  status text NOT NULL DEFAULT 'reserved' CHECK (status IN ('reserved', 'paid', 'declined')),
  payment_reference uuid,
  last_error text
);

CREATE TABLE loyalty_points (
  booking_id bigint PRIMARY KEY REFERENCES bookings DEFERRABLE INITIALLY DEFERRED,
  guest text NOT NULL,
  points integer NOT NULL
);
