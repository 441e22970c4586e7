"""Wrong. If it finds a log, it opens its ports, and then waits for ever for a lock that it holds itself."""
import os, socket, threading
from store import *

if os.path.exists(path("log")):
    listeners = [socket.create_server((host, int(port))) for host, port in addresses]
    lock = threading.Lock()
    with lock, lock:
        pass

serve(Store())
