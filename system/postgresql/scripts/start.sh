#!/bin/sh -e
# Creates the database at the first start. The arguments go to the server.
if [ ! -d "$PGDATA" ]; then
  # shellcheck disable=SC2086 # It holds several options.
  echo "$PASSWORD" | "$BIN/initdb" --no-sync --pwfile=/dev/stdin $INITDB_OPTIONS
  echo "host all all all $AUTH_METHOD" >"$PGDATA/pg_hba.conf"
fi
# Minos waits for the end of all old processes, but another process may have the old pid by now.
rm -f "$PGDATA/postmaster.pid"
exec "$BIN/postgres" "$@"
