"""PGQueuer keeps its jobs in PostgreSQL, and hands a job out again if it has had no heartbeat for `retry_timer`."""
import asyncio
from datetime import timedelta

import asyncpg
from pgqueuer import PgQueuer
from pgqueuer.db import AsyncpgDriver, SyncPsycopgDriver
from pgqueuer.executors import RetryWithBackoffEntrypointExecutor
from pgqueuer.queries import Queries, SyncQueries
from psycopg_pool import ConnectionPool

import effect

DSN = "postgresql://app:example@queue/app"
pool = ConnectionPool(DSN, kwargs={"autocommit": True}, check=ConnectionPool.check_connection, open=False)


async def create_tables():
    connection = await asyncpg.connect(DSN)
    queries = Queries(AsyncpgDriver(connection))
    if not await queries.has_table("pgqueuer"):
        await queries.install()
    await connection.close()


def connect():
    asyncio.run(create_tables())
    pool.open(wait=True)


def enqueue(mail):
    with pool.connection() as connection:
        SyncQueries(SyncPsycopgDriver(connection)).enqueue("send_mail", str(mail).encode())


def with_retries(parameters):
    return RetryWithBackoffEntrypointExecutor(parameters, max_attempts=None, max_time=None, max_delay=1)


async def run_worker():
    queue = PgQueuer(AsyncpgDriver(await asyncpg.connect(DSN)))

    @queue.entrypoint("send_mail", concurrency_limit=2, retry_timer=timedelta(seconds=3), executor_factory=with_retries)
    async def send_mail(job):
        await asyncio.to_thread(effect.send_mail, int(job.payload))

    await queue.run(dequeue_timeout=timedelta(seconds=1))


def work():
    asyncio.run(run_worker())
