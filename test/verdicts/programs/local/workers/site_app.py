"""An application for Gunicorn, and a probe that calls it. In the variant "wrong", a worker aborts without a word.
Otherwise requests raise or hang, so that Gunicorn logs tracebacks, recycles workers, and aborts the ones that hang."""
import os, signal, time
from kit import VARIANT, count_in


def application(environment, start_response):
    number = count_in("/tmp/requests")
    if number % 4 == 2:
        raise LookupError("no such page")
    if number % 4 == 0:
        if VARIANT == "wrong":
            os.abort()
        if number % 8 == 0:
            # Some classes of workers do not handle the signal with which Gunicorn ends them.
            signal.signal(signal.SIGABRT, signal.SIG_DFL)
        time.sleep(60)

    start_response("200 OK", [])
    return [b"ok"]


if __name__ == "__main__":
    from urllib.request import urlopen
    urlopen("http://127.0.0.1:8000", timeout=0.3)
