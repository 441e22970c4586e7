#!/bin/sh -e
# etcd holds the settings of PostgreSQL, so the first node gives it a password before any Patroni
# starts. Patroni 3.0.2 exits if its member of etcd does not know the cluster's version yet.
ask() { echo "$2" | curl --silent --noproxy '*' --max-time 2 --data @- "$ETCD/v3/auth/$1" || :; }
login='{"name":"root","password":"'$PATRONI_SUPERUSER_PASSWORD'"}'
export PATRONI_POSTGRESQL_PGPASS="${TMPDIR:-/tmp}/pgpass"
while :; do
  case $(curl --silent --noproxy '*' --max-time 2 "$ETCD/version") in *'"etcdcluster":"3.'[1-9]*)
    case $FOUNDS$(ask authenticate "$login") in
      *'"token"'*) exec "$@" ;;
      true*'not enabled'*)
        { ask user/add "$login"; ask role/add '{"name":"root"}'; } >/dev/null
        { ask user/grant '{"user":"root","role":"root"}'; ask enable '{}'; } >/dev/null ;;
    esac
  esac
  sleep 0.5
done
