x-minos:
  leader: cnpg.io/instanceRole=primary
  operator: cnpg-system/cnpg-controller-manager
  # The operator makes up the password, and stores it in this Secret.
  client_secrets:
    PGPASSWORD: db-app/password
