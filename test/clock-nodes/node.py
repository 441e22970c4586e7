# One node with registers: GET /put/KEY/VALUE, /get/KEY and /time. It ends if a sleep fails or is short.
# It also has locks on leases, with the functions of the workload mutex.
import json, os, socketserver, sys, threading, time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import unquote

values = {}
locks = {}
locks_mutex = threading.Lock()


def use_lock(function, key, argument):
    with locks_mutex:
        lock = locks.setdefault(key, {"token": 0, "fence": 0, "until": 0})
        if function == "fenced-write":
            lock["fence"] = max(lock["fence"], argument)
            return argument == lock["fence"]
        if function == "lease-release" and argument == lock["token"]:
            lock["until"] = 0
        if function == "lease-acquire" and time.time() >= lock["until"]:
            lock.update(token=lock["token"] + 1, until=time.time() + argument["ttl_ms"] / 1000)
            return lock["token"]
        return None


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        _, function, *words = self.path.split("/")
        if function == "put":
            values[words[0]] = words[1]
        answer = values.get(words[0], "null") if function == "get" else "null"
        if function == "time":
            answer = '{"wallMs":%f,"monotonicMs":%f}' % (time.time() * 1000, time.monotonic() * 1000)
        if function in ("lease-acquire", "fenced-write", "lease-release"):
            answer = json.dumps(use_lock(function, words[0], json.loads(unquote(words[1]))))
        self.send_response(200)
        self.end_headers()
        self.wfile.write(answer.encode())

    def log_message(self, *_):
        pass


class Server(ThreadingHTTPServer):
    request_queue_size = 64
    # HTTPServer would look its own name up, which takes long in a container.
    server_bind = socketserver.TCPServer.server_bind


threading.Thread(target=Server((sys.argv[1], int(sys.argv[2])), Handler).serve_forever, daemon=True).start()
while True:
    began = time.monotonic()
    time.sleep(0.1)
    if time.monotonic() - began < 0.09:
        os._exit(3)
