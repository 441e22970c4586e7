"""Wrong. A supervisor hides two crashes: a known one, and then a new one that takes seconds to end the server."""
import os, threading, time, traceback
from store import *


def run_server(error, dying_s):
    if os.fork() != 0:
        os.wait()
        return
    threading.Thread(target=serve, args=(Store(),), daemon=True).start()
    time.sleep(2)
    try:
        raise error
    except Exception:
        traceback.print_exc()
    time.sleep(dying_s)
    os._exit(1)


run_server(RuntimeError("cache entry has no owner"), 0)
run_server(KeyError("segment"), 3)
serve(Store())
