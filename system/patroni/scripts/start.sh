#!/bin/sh -e
# Waits for the node's member of etcd, and then runs the arguments, which start Patroni.
# etcd holds the settings of PostgreSQL, so the first node (FOUNDS=true) gives it a password before any Patroni starts.
# The script also waits until etcd knows the cluster's version, because Patroni 3.0.2 would exit without it.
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
