#!/bin/sh -e
# Waits for the node's member of etcd, and then runs the arguments, which start Patroni.
# etcd holds the settings of PostgreSQL, so it must be protected before any Patroni starts. The first node (FOUNDS=true)
# therefore creates etcd's user root and enables logins. Each node starts Patroni once its login returns a token.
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
