# What the commands of Minos test when you start them in this folder.
compose: compose.yaml
client: python3 client.py
