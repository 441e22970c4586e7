# What the commands of Minos test when you start them in this folder.
# An option on the command line overrides its field. docs/plans.md lists the fields.
compose: compose.yaml
client: python3 minos_client.py
rate_per_s: 5
