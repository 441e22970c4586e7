"""Stands for the library of an application. It speaks with ../../local/template_server.py."""
import json
import os
import socket
import threading
import time

import minos


def ask(server, *request):
    try:
        link = socket.create_connection((server.host, server.port), min(server.timeout_s, 0.5))
    except ConnectionRefusedError as error:
        raise minos.Refused(error)
    with link:
        link.sendall(json.dumps(request).encode() + b"\n")
        return json.loads(link.makefile().readline())


def campaign(server, key, elected, deposed):
    """Steps down at the first renewal that fails, which is long before the lease ends."""
    def renew():
        leads = False
        while True:
            try:
                has_lease = ask(server, "acquire", key, os.getpid())
            except Exception:
                has_lease = False
            if has_lease != leads:
                (elected if has_lease else deposed)()
            leads = has_lease
            time.sleep(0.2)

    threading.Thread(target=renew, daemon=True).start()
