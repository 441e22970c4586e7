# What the commands of Minos test when you start them in this folder.
compose: compose.yaml
client: .venv/bin/python client.py
