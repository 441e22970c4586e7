"""Correct after a reboot. It also serves metrics, without SO_REUSEADDR, on a port of which Minos knows nothing.
The port is drawn in the first life, and is open for IPv4 and IPv6."""
import os, socket
from store import *

port = int(open(path("port")).read()) if os.path.exists(path("port")) else 0
listener = socket.socket(socket.AF_INET6)
listener.bind(("::", port))
listener.listen()
port = listener.getsockname()[1]
with open(path("new"), "w") as file:
    file.write(str(port))
sync("new")
os.rename(path("new"), path("port"))
sync(".")

# The server answers a request for its metrics, and closes first, as with HTTP/1.0. That leaves a socket in TIME_WAIT.
with socket.create_connection(("127.0.0.1", port)) as scraper:
    listener.accept()[0].close()
    scraper.recv(1)
serve(Store())
