compose: compose.yaml
client: PYTHONPATH=../../examples/client-scaffold/library/python python3 -B client.py
