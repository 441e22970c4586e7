#!/bin/sh
# The entry point of the stand-in for PostgreSQL's image. It knows POSTGRES_USER, POSTGRES_PASSWORD,
# POSTGRES_DB and the SQL files in /docker-entrypoint-initdb.d.
set -e
case $1 in -*) set -- postgres "$@" ;; esac
[ "$1" = postgres ] || exec "$@"
if [ "$(id -u)" = 0 ]; then
  chown -R postgres "$PGDATA"
  chmod 700 "$PGDATA"
  exec /usr/local/bin/setpriv --reuid postgres --regid postgres --clear-groups "$0" "$@"
fi

if [ ! -s "$PGDATA/PG_VERSION" ]; then
  user=${POSTGRES_USER:-postgres}
  database=${POSTGRES_DB:-$user}
  echo "${POSTGRES_PASSWORD:?is needed for a new database}" >/tmp/password
  initdb --username "$user" --pwfile /tmp/password --encoding UTF8
  rm /tmp/password
  echo "host all all all scram-sha-256" >>"$PGDATA/pg_hba.conf"
  # No other container can connect before the set-up is complete.
  pg_ctl --options "-c listen_addresses=" start
  [ "$database" = postgres ] || psql --username "$user" --command "create database \"$database\"" postgres
  for file in /docker-entrypoint-initdb.d/*.sql; do
    [ ! -e "$file" ] || psql --username "$user" --set ON_ERROR_STOP=1 --file "$file" "$database"
  done
  pg_ctl stop
  echo "listen_addresses = '*'" >>"$PGDATA/postgresql.conf"
fi
exec "$@"
