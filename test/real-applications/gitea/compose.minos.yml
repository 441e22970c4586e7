x-minos:
  outside: [wiremock]
