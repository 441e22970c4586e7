#!/bin/sh -e
# Creates the database at the first start. The arguments go to the server.
if [ ! -d "$PGDATA" ]; then
  # shellcheck disable=SC2086 # INITDB_OPTIONS holds several options.
  echo "$PASSWORD" | "$BIN/initdb" --no-sync --pwfile=/dev/stdin $INITDB_OPTIONS
  echo "host all all all $AUTH_METHOD" >"$PGDATA/pg_hba.conf"
fi
# The old pid file is removed. All old processes of the node have ended, but an unrelated process may now have that pid,
# and the server would then refuse to start.
rm -f "$PGDATA/postmaster.pid"
exec "$BIN/postgres" "$@"
