"""Wrong. A put takes the lock of its key, which lasts as long as its connection. If the lock is granted slowly, the
client gives up the put, but keeps the connection and so the lock."""
from kit import *


def locked_put(link, key, value):
    own = Link(link.address, 5)
    began = time.monotonic()
    if not own.ask("lock", key):
        raise ConnectionRefusedError("the key is locked")
    if time.monotonic() - began > 0.3:
        link.forgotten = own
        raise ConnectionRefusedError("the lock came too late")
    own.ask("put", key, value)


def take_lock(key, _):
    while key in holders and holders[key].is_alive():
        if not released.wait(0.05):
            return False
    holders[key] = threading.current_thread()
    return True


def put(key, value):
    values[key] = value
    del holders[key]
    released.notify_all()


if not IS_NODE:
    client(["get"], {"put": locked_put})
holders, values, released = {}, {}, threading.Condition(lock)
serve(lock=take_lock, put=put, get=lambda key, _: values.get(key))
