"""Procrastinate keeps its jobs in PostgreSQL. The application itself must retry the jobs of a worker without a heartbeat."""
import asyncio

import procrastinate

import effect

app = procrastinate.App(connector=procrastinate.PsycopgConnector(conninfo="postgresql://app:example@queue/app"))
send_mail = app.task(name="send_mail", retry=procrastinate.RetryStrategy(wait=1))(effect.send_mail)


def connect():
    app.open()
    if not app.check_connection():
        app.schema_manager.apply_schema()


def enqueue(mail):
    send_mail.defer(mail=mail)


async def retry_stalled_jobs():
    while True:
        await asyncio.sleep(1)
        try:
            for job in await app.job_manager.get_stalled_jobs(seconds_since_heartbeat=3):
                await app.job_manager.retry_job(job)
        except procrastinate.exceptions.ProcrastinateException as error:
            print(f"could not retry the stalled jobs: {error!r}")


async def run_worker():
    async with app.open_async():
        retrying = asyncio.create_task(retry_stalled_jobs())
        await app.run_worker_async(concurrency=2, update_heartbeat_interval=1, fetch_job_polling_interval=1)
        retrying.cancel()


def work():
    asyncio.run(run_worker())
