# `minos init` guessed these roles; correct what is wrong. Minos reads this file after your compose file.
x-minos:
  # claims_durability: true # Lets Minos cut the power, after which no acknowledged write may be lost.
  # election_timeout: 10s # How long the system needs to replace a leader, if that is more than 2s.
  # may_exit: [worker] # Services that end by design when something fails. Minos then starts them again.
  recovery_bound: 15s # How long work may take after a fault. Without it, a missing effect is only overdue, and not lost.
  serve: # These get the client's requests.
    - "api" # exposed, and in front of the data; listens on 8000; talks to db

  nodes: # These get faults.
    - "api"
    - "db" # a database or a queue; listens on 5432; has a volume at /var/lib/postgresql/data
    - "worker" # uses a database or a queue; talks to db

  outside: # The calls to these mocks and hosts are the effects.
    - "https://api.stripe.com"

  exclude: [] # These are left alone, and may end.
