"""The database of the orders, and the flaws that are switched on."""
import functools
import os

from psycopg_pool import ConnectionPool

FLAWS = os.environ["FLAWS"].split("+")


@functools.cache
def pool_of(_process_id):
    """Celery forks its workers, and a connection must not be shared between processes."""
    options = {"autocommit": True, "connect_timeout": 2}
    return ConnectionPool("postgresql://app:example@db/app", kwargs=options, min_size=1, max_size=4, timeout=3,
                          reconnect_timeout=2, check=ConnectionPool.check_connection, open=True)


def query(statement, *parameters):
    with pool_of(os.getpid()).connection() as connection:
        cursor = connection.execute(statement, parameters or None)
        return cursor.fetchall() if cursor.description else []
