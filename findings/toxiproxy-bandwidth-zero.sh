#!/usr/bin/env bash
# Toxiproxy 2.12.0 and 2.13.0. Needs Go and Python.
#
# Question: a test cuts a link by a bandwidth toxic with the rate 0. Do bytes still get through?
# Guess: no, in either release, because a rate of 0 KB a second carries nothing.
# What happens: 2.12.0 holds all bytes back. 2.13.0 accepts the same toxic, takes 0 to mean no limit, and passes everything. So
# after the upgrade, such a test goes on passing without its fault.
# Seen: "2.12.0: held" and "2.13.0: passed"
source "$(dirname "$0")/common.sh"

cd "$work"
cat >probe.py <<'SCRIPT'
import json, socket, sys
from urllib.request import urlopen


def post(path, body):
    return json.load(urlopen(f"http://127.0.0.1:{sys.argv[1]}{path}", json.dumps(body).encode(), timeout=10))


def send_through(proxy, server):
    host, port = proxy["listen"].split(":")
    with socket.create_connection((host, int(port))) as client:
        client.sendall(b"hello")
        accepted, _ = server.accept()
        accepted.settimeout(5)
        try:
            return "passed" if accepted.recv(5) == b"hello" else "closed"
        except TimeoutError:
            return "held"


server = socket.create_server(("127.0.0.1", 0))
proxy = post("/proxies", {"name": "link", "listen": "127.0.0.1:0", "upstream": f"127.0.0.1:{server.getsockname()[1]}"})
assert send_through(proxy, server) == "passed", "the link does not work without a toxic"

post("/proxies/link/toxics", {"type": "bandwidth", "stream": "upstream", "attributes": {"rate": 0}})
print(send_through(proxy, server))
SCRIPT

for version in 2.12.0 2.13.0; do
  GOBIN="$work/$version" go install "github.com/Shopify/toxiproxy/v2/cmd/server@v$version" >build.log 2>&1
  port=$(free_port)
  start "$version" "$version/server" -host 127.0.0.1 -port "$port"
  within 30 grep -q 'Starting Toxiproxy' "$version.log"
  echo "$version: $(python3 probe.py "$port")" | tee -a seen.txt
done
grep -q '^2.12.0: held' seen.txt || changed '2.12.0 has not held the bytes'
grep -q '^2.13.0: passed' seen.txt || changed '2.13.0 has not passed the bytes'
