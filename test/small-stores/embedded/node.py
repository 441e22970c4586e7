"""Registers in an embedded store, which the variable STORE names. The node compacts after each 100 writes. It reports an
error of the store to its client, and goes on."""
import os
import sys

sys.path.append(os.path.join(os.path.dirname(__file__), ".."))
from store import path, serve


class Zodb:
    def __init__(self):
        import ZODB

        self.database = ZODB.DB(path("Data.fs"))

    def get(self, key):
        with self.database.transaction() as connection:
            return connection.root().get(key)

    def put(self, key, value):
        with self.database.transaction() as connection:
            connection.root()[key] = value

    def compact(self):
        self.database.pack()


class DoltLite:
    def __init__(self):
        import doltlite  # This import replaces the library behind sqlite3.
        import sqlite3

        self.database = sqlite3.connect(path("data.db"), isolation_level=None, check_same_thread=False)
        self.run("pragma synchronous = full")
        self.run("create table if not exists registers(name text primary key, value text)")

    def run(self, statement, *values):
        return self.database.execute(statement, values).fetchall()

    def get(self, key):
        rows = self.run("select value from registers where name = ?", key)
        return rows[0][0] if rows else None

    def put(self, key, value):
        self.run("insert or replace into registers values (?, ?)", key, value)

    def compact(self):
        self.run("select dolt_gc()")


class DoltLiteWithoutGc(DoltLite):
    def compact(self):
        """A compaction changes how DoltLite handles later errors, so this variant makes none."""


class Lmdb:
    def __init__(self):
        import lmdb

        self.database = lmdb.open(path("."), map_size=2**28)

    def get(self, key):
        with self.database.begin() as transaction:
            return transaction.get(key.encode(), b"").decode()

    def put(self, key, value):
        with self.database.begin(write=True) as transaction:
            transaction.put(key.encode(), value.encode())

    def compact(self):
        """LMDB reuses its free pages, and needs no compaction."""


def reported(call, *values):
    """`serve` turns a PermissionError into an answer."""
    try:
        return call(*values)
    except Exception as error:
        print(repr(error), flush=True)
        raise PermissionError(repr(error))


class Node:
    def __init__(self, store):
        self.store = store
        self.writes = 0

    def get(self, key):
        return reported(self.store.get, key)

    def put(self, key, value):
        self.writes += 1
        if self.writes % 100 == 0:
            reported(self.store.compact)
        reported(self.store.put, key, value)


stores = {"zodb": Zodb, "doltlite": DoltLite, "doltlite-no-gc": DoltLiteWithoutGc, "lmdb": Lmdb}
serve(Node(stores[os.environ["STORE"]]()))
