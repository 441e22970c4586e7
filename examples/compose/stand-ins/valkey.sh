#!/bin/sh
# The entry point of the stand-in for Valkey's image. The server of that image is built without protected mode.
set -e
case $1 in -* | *.conf) set -- valkey-server "$@" ;; esac
[ "$1" = valkey-server ] || exec "$@"
chown -R valkey .
exec /usr/local/bin/setpriv --reuid valkey --regid valkey --clear-groups "$@" --protected-mode no
