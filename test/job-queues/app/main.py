"""`main.py api` enqueues a job for each `POST /ID`, and `main.py worker` runs the jobs. QUEUE chooses the library."""
import importlib
import os
import sys
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

queue = importlib.import_module(f"with_{os.environ['QUEUE']}")


class Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        try:
            queue.enqueue(int(self.path[1:]))
            self.send_response(202)
        except Exception as error:
            print(f"could not enqueue {self.path}: {error!r}")
            self.send_response(500)
        self.end_headers()

    def log_message(self, *_):
        pass


class Server(ThreadingHTTPServer):
    request_queue_size = 128


if sys.argv[1] == "api":
    queue.connect()
    Server(("", 8000), Handler).serve_forever()
else:
    queue.work()
