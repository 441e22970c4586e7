compose: compose.yaml
client: python3 client.py
rate_per_s: 10
