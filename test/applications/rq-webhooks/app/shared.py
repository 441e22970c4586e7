"""What all services share: the database, the queue, and the flaws that are switched on."""
import os

from psycopg_pool import ConnectionPool
from redis import Redis
from rq import Queue

FLAWS = os.environ["FLAWS"].split("+")

pool = ConnectionPool(os.environ["DATABASE_URL"], kwargs={"autocommit": True, "connect_timeout": 2}, min_size=1,
                      max_size=8, timeout=2, reconnect_timeout=2, open=True)
queue = Queue("deliveries", connection=Redis(os.environ["QUEUE_HOST"], socket_timeout=20, socket_connect_timeout=2))


def query(statement, *parameters):
    with pool.connection() as connection:
        cursor = connection.execute(statement, parameters)
        return cursor.fetchall() if cursor.description else []


def enqueue(event):
    queue.enqueue("deliveries.deliver", event, result_ttl=0, failure_ttl=10)
