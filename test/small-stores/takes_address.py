"""Correct in a container with NET_ADMIN. Like keepalived, it takes a virtual address. It also adds a route and a
packet rule. Each of the three commands fails if its work has been done before."""
import subprocess
from store import *

for command in "ip address add 192.0.2.1/32 dev eth0", "ip route add 198.51.100.0/24 dev eth1", "iptables-nft -N STORE":
    subprocess.run(command.split(), check=True)
serve(Store())
