# `minos init` guessed these roles; correct what is wrong. Minos reads this file after your compose file.
x-minos:
  # claims_durability: true # Lets Minos cut the power, after which no acknowledged write may be lost.
  # election_timeout: 10s # How long the system needs to replace a leader, if that is more than 2s.
  # may_exit: [worker] # Services that end by design when something fails. Minos then starts them again.
  recovery_bound: 20s
  lease: 5s
  outside: ["https://api.stripe.com", "smtp://smtp.mail.example:587"]
  serve: # These get the client's requests.
    - "api" # exposed, and in front of the data; listens on 8000; talks to db

  nodes: # These get faults.
    - "api"
    - "charger" # uses a database or a queue; talks to db
    - "db" # a database or a queue; listens on 5432; has a volume at /var/lib/postgresql/data
    - "mailer" # uses a database or a queue; talks to db

  exclude: [] # These are left alone, and may end.

services:
  db:
    # PostgreSQL 15 does not start with the empty postmaster.pid that a kill may leave (docs/compose.md#limits).
    entrypoint: [sh, -c, 'rm -f "$$PGDATA/postmaster.pid"; exec docker-entrypoint.sh postgres']
