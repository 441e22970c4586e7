#!/usr/bin/env bash
# Redis Sentinel 8.8.0 from conda-forge. Needs micromamba and strace.
#
# Question: a Sentinel keeps its state in its configuration file. The first read of that file fails with EIO during a start. What
# does the file say afterwards?
# Guess: the same as before, because the Sentinel refuses to start.
# What happens: it takes the error for the end of the file, starts with nothing to monitor, and saves that over the file.
# Seen: "healthy: monitors 1" and "failing: monitors 0"
source "$(dirname "$0")/common.sh"

cd "$work"
micromamba create --yes --quiet --prefix "$work/redis" --channel conda-forge redis-server=8.8.0 >install.log 2>&1

# monitors_after NAME [WRAPPER…]: starts a Sentinel on a new file, and counts the primaries that the file then names.
monitors_after() {
  local name=$1
  shift
  echo "sentinel monitor main 127.0.0.1 $(free_port) 2" >"$name.conf"
  start "$name" "$@" redis/bin/redis-server "$work/$name.conf" --bind 127.0.0.1 --port "$(free_port)" --sentinel
  within 30 grep -q 'Sentinel ID' "$name.log" || changed 'the Sentinel has not started'
  echo "$name: monitors $(grep -c '^sentinel monitor' "$name.conf")" | tee -a seen.txt
}

monitors_after healthy
monitors_after failing strace -D -o calls.txt -P "$work/failing.conf" -e inject=read:error=EIO:when=1
grep -qx 'healthy: monitors 1' seen.txt || changed 'a healthy start has lost the primary'
grep -qx 'failing: monitors 0' seen.txt || changed 'the file has kept its primary'
