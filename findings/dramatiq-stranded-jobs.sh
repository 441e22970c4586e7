#!/usr/bin/env bash
# Dramatiq 2.2.1 with redis-py 8.2.1 and one Redis, which keeps all its data. Needs redis-server.
#
# Question: a worker lives on while Redis restarts, or while one answer of Redis is lost. Does each job still run?
# Guess: yes after a restart, because Redis has the job until a worker acknowledges it. After a lost answer perhaps not.
# What happens: in both cases a job stays behind for as long as that worker lives. Redis notes each fetched job under
# the worker's id, and hands it out again only when that id has no heartbeat. But the worker connects again under the
# same id. It never saw the job whose answer was lost, and at any connection error it forgets all delayed jobs, which
# include those that wait for a retry. Both jobs run as soon as the worker is replaced.
# Seen: "with the same worker: control, later" and "with a new worker: control, delayed, later, unanswered"
source "$(dirname "$0")/common.sh"

cd "$work"
python3 -m pip install --quiet --target packages dramatiq==2.2.1 redis==8.2.1 >pip.log 2>&1
export PYTHONPATH=$work:$work/packages
export REDIS_PORT=$(free_port) RELAY_PORT=$(free_port)

cat >jobs.py <<'SCRIPT'
import os
import dramatiq
from dramatiq.brokers.redis import RedisBroker

# Each command looks for workers that have had no heartbeat for two seconds.
dramatiq.set_broker(RedisBroker(url=f"redis://127.0.0.1:{os.environ['PORT']}", heartbeat_timeout=2000, maintenance_chance=1_000_000))

@dramatiq.actor
def note(name):
    open(f"ran/{name}", "w").close()
SCRIPT

cat >relay.py <<'SCRIPT'
"""Stands between the worker and Redis. It closes the connection in place of the first answer with the job "unanswered"."""
import asyncio, os

async def forward(reader, writer):
    while data := await reader.read(65536):
        if b'"unanswered"' in data and not os.path.exists("dropped"):
            open("dropped", "w").close()
            break
        writer.write(data)
    writer.close()

async def accept(from_worker, to_worker):
    try:
        from_redis, to_redis = await asyncio.open_connection("127.0.0.1", os.environ["REDIS_PORT"])
        await asyncio.gather(forward(from_worker, to_redis), forward(from_redis, to_worker))
    except OSError:
        to_worker.close()

async def main():
    await (await asyncio.start_server(accept, "127.0.0.1", os.environ["RELAY_PORT"])).serve_forever()

asyncio.run(main())
SCRIPT

# The worker is a single process, so that it ends with its pid.
cat >worker.py <<'SCRIPT'
import logging, threading, dramatiq, jobs
logging.basicConfig(level=logging.INFO)
dramatiq.Worker(dramatiq.get_broker(), worker_threads=2).start()
threading.Event().wait()
SCRIPT

redis() { redis-cli -p "$REDIS_PORT" "$@"; }
send() { PORT=$REDIS_PORT python3 -c "import jobs; jobs.note.send_with_options(args=('$1',), delay=${2:-None})"; }
ran() { ls ran | paste -sd, | sed 's/,/, /g'; }
holds_delayed_job() { redis keys 'dramatiq:__acks__.*.DQ' | grep -q acks; }
start_redis() {
  start redis redis-server --bind 127.0.0.1 --port "$REDIS_PORT" --appendonly yes --appendfsync always
  within 20 redis ping
}
start_worker() { start worker env PORT="$RELAY_PORT" python3 worker.py; }

mkdir ran
start_redis
start relay python3 relay.py
start_worker
worker=$pid
send control 1000
within 60 test -e ran/control

send delayed 10000
within 8 holds_delayed_job
redis shutdown
within 8 grep -q 'ConsumerThread(default.DQ).*connection error' worker.log
start_redis

send unanswered
within 30 test -e dropped
send later 1000
within 30 test -e ran/later
# This is ten times the time-out of the heartbeats, and twice the delay.
sleep 20
echo "with the same worker: $(ran)"
[ "$(ran)" = 'control, later' ] || changed 'the worker has run a job that it had lost'

kill -KILL "$worker"
start_worker
within 60 test -e ran/delayed -a -e ran/unanswered || changed 'a new worker did not run the jobs either'
echo "with a new worker: $(ran)"
