#!/usr/bin/env bash
# psycopg-pool 3.3.4 with psycopg 3.3.11 and PostgreSQL 15.8. Needs micromamba.
#
# Question: a pool checks each connection before it hands it out. The database restarts, so all idle connections are
# dead. How long does the next request wait, once the database serves again?
# Guess: some milliseconds. A dead connection fails its check at once, and a new one opens quickly.
# What happens: the pool sleeps after each dead connection but the first, for 1, 2, 4 s and so on, and the new
# connections queue up behind the dead ones. So a lone request waits about 7 s with the default of four connections.
# With eight, it fails after 30 s, although the database is healthy. `pool.check()` replaces all dead ones at once.
# Seen: "4 connections: served after 8 s", "8 connections: PoolTimeout after 30 s" and
# "8 connections, checked first: served after 0 s"
source "$(dirname "$0")/common.sh"

micromamba create -q -y -p "$work/env" --override-channels -c conda-forge postgresql=15.8 >"$work/install.log" 2>&1
cd "$work"
python3 -m pip install --quiet --target packages 'psycopg[binary]==3.3.11' psycopg-pool==3.3.4 >pip.log 2>&1
export PATH="$work/env/bin:$PATH" PYTHONPATH=$work/packages PGHOST=$work PGUSER=postgres LC_ALL=C

# PostgreSQL refuses to run as root.
unprivileged=()
if [ "$(id -u)" = 0 ]; then
  chown nobody "$work"
  unprivileged=(setpriv --reuid=nobody --regid="$(id -g nobody)" --clear-groups)
fi
"${unprivileged[@]}" initdb --pgdata data --username postgres --no-sync >initdb.log 2>&1
start postgres "${unprivileged[@]}" postgres -D data -k "$work" -c listen_addresses=
within 30 pg_isready

cat >wait.py <<'SCRIPT'
import time
import psycopg
from psycopg_pool import ConnectionPool, PoolTimeout

def request_after_outage(size, checks_all_first=False):
    with ConnectionPool(min_size=size, check=ConnectionPool.check_connection) as pool:
        pool.wait()
        # This ends the pool's connections as a restart would, while the database stays up.
        with psycopg.connect() as admin:
            admin.execute("""SELECT pg_terminate_backend(pid, 5000) FROM pg_stat_activity
                             WHERE backend_type = 'client backend' AND pid <> pg_backend_pid()""")

        began, outcome = time.monotonic(), "served"
        try:
            if checks_all_first:
                pool.check()
            with pool.connection() as connection:
                connection.execute("SELECT 1")
        except PoolTimeout:
            outcome = "PoolTimeout"
        waited_s = time.monotonic() - began
    print(f"{size} connections{', checked first' if checks_all_first else ''}: {outcome} after {waited_s:.0f} s")
    return outcome, waited_s

outcome, waited_s = request_after_outage(4)
assert outcome == "served" and waited_s > 6
assert request_after_outage(8)[0] == "PoolTimeout"
assert request_after_outage(8, checks_all_first=True)[0] == "served"
SCRIPT
python3 wait.py 2>pool.log || changed 'the pool no longer waits after each dead connection'
