"""Correct. Like mark_in_run.py, but it only tests whether its mark exists, in a folder that the machine has."""
import os, secrets
from store import *


class Indexed(Store):
    def __init__(self):
        super().__init__()
        mark = open(path("mark-path")).read() if os.path.exists(path("mark-path")) else f"/run/lock/marks/{secrets.token_hex()}"
        if os.path.exists(mark):
            self.values = dict(parse(open(path("index"), "rb").read())[0])

        content = b"".join(record(*pair) for pair in self.values.items())
        for name, data in ("log", content), ("index", content), ("mark-path", mark.encode()):
            with open(path("new"), "wb") as file:
                file.write(data)
            sync("new")
            os.rename(path("new"), path(name))
            sync(".")
        if not os.path.exists(mark):
            open(mark, "w").close()
        self.log, self.index = (os.open(path(name), os.O_WRONLY | os.O_APPEND) for name in ("log", "index"))

    def put(self, key, value):
        super().put(key, value)
        write(self.index, record(key, value))


serve(Indexed())
