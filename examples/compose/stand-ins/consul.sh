#!/usr/local/bin/dumb-init /bin/sh
# The entry point of the stand-in for Consul's image. It knows CONSUL_LOCAL_CONFIG.
set -e
[ "$1" = agent ] || exec "$@"
shift
[ -z "$CONSUL_LOCAL_CONFIG" ] || echo "$CONSUL_LOCAL_CONFIG" >/consul/config/local.json
chown consul:consul /consul/data
exec /usr/local/bin/setpriv --reuid consul --regid consul --clear-groups \
  consul agent -data-dir=/consul/data -config-dir=/consul/config "$@"
