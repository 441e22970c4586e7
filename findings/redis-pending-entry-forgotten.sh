#!/usr/bin/env bash
# Redis 8.8.0 from conda-forge. Needs micromamba.
#
# Question: a consumer has read an entry of a stream and has not acknowledged it, and the entry is then deleted. It stays in the
# group's list of pending entries. Is it still there after a rewrite of the append-only file and an orderly restart?
# Guess: yes, whichever format the file has, because a restart changes no data.
# What happens: with `aof-use-rdb-preamble no`, it is gone, so the consumer never learns that its entry was deleted. The rewritten
# file restores pending entries with XCLAIM, which passes over an entry that the stream no longer has.
# Seen: "preamble yes: 1 pending before, 1 after" and "preamble no: 1 pending before, 0 after"
source "$(dirname "$0")/common.sh"

cd "$work"
micromamba create --yes --quiet --prefix "$work/redis" --channel conda-forge redis-server=8.8.0 >install.log 2>&1

ask() { redis/bin/redis-cli -p "$port" "$@"; }
answers() { [ "$(ask ping 2>&1)" = PONG ]; }
has_rewritten() { ask info persistence | grep -q '^aof_rewrite_in_progress:0'; }
pending() { ask xpending jobs workers | sed -n 1p; }

# serve PREAMBLE NAME: starts a server on a new port, with the folder of that setting.
serve() {
  port=$(free_port)
  start "$2" redis/bin/redis-server --bind 127.0.0.1 --port "$port" --dir "$work/$1" --save '' \
    --appendonly yes --appendfsync always --aof-use-rdb-preamble "$1"
  within 30 answers || changed 'the server has not started'
}

for preamble in yes no; do
  mkdir "$preamble"
  serve "$preamble" "before-$preamble"
  {
    ask xadd jobs 1-0 task a
    ask xgroup create jobs workers 0
    ask xreadgroup group workers worker streams jobs '>'
    ask xdel jobs 1-0
    ask bgrewriteaof
  } >>replies.txt
  within 30 has_rewritten || changed 'the rewrite has not ended'
  before=$(pending)

  ask shutdown
  serve "$preamble" "after-$preamble"
  echo "preamble $preamble: $before pending before, $(pending) after" | tee -a seen.txt
done

grep -qx 'preamble yes: 1 pending before, 1 after' seen.txt || changed 'a file with a snapshot has lost the pending entry'
grep -qx 'preamble no: 1 pending before, 0 after' seen.txt || changed 'a file of commands has kept the pending entry'
