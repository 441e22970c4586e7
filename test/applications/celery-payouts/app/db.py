"""This module runs single statements, on one connection for each thread."""
import os
import socket
import threading
from contextlib import contextmanager, suppress

import psycopg
from psycopg.rows import namedtuple_row

from settings import DATABASE_URL

local = threading.local()


@contextmanager
def deadline(connection, seconds):
    """The deadline shuts the socket down, because psycopg would wait for a lost answer for ever."""
    with socket.socket(fileno=os.dup(connection.fileno())) as copy:

        def cut():
            with suppress(OSError):
                copy.shutdown(socket.SHUT_RDWR)

        timer = threading.Timer(seconds, cut)
        timer.start()
        try:
            yield
        finally:
            timer.cancel()
            timer.join()


def query(statement, *values):
    connection = getattr(local, "connection", None)
    if connection is None or connection.closed:
        connection = local.connection = psycopg.connect(
            DATABASE_URL, autocommit=True, connect_timeout=3, row_factory=namedtuple_row, options="-c statement_timeout=3000"
        )
    try:
        with deadline(connection, 3):
            cursor = connection.execute(statement, values)
            return cursor.fetchall() if cursor.description else []
    except Exception:
        connection.close()
        raise
