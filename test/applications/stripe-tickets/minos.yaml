# What the commands of Minos test when you start them in this folder.
# An option on the command line overrides its field. docs/plans.md lists the fields.
compose: compose.yaml
client: node minos-client.mjs
rate_per_s: 4
operation_timeout_ms: 5000
