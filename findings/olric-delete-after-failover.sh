#!/usr/bin/env bash
# Olric 0.7.4, with three members that each hold a copy of every key. Needs Go and redis-cli.
#
# Question: one member dies, and the other two take over its keys. When the cluster is stable again, a client deletes each key with a
# request of its own. Are the keys gone?
# Guess: yes, because the makers promise consistency in a stable cluster, and say that a delete also goes to the backups.
# What happens: no delete reports an error, but some keys can still be read. A new owner has such a key only among the backups. A read
# looks there, whereas a delete ends as soon as it misses the key in the primary copy. Read repair is off, as it is by default.
# Seen: "with three members, 0 of 60 deleted keys can still be read"
#       "after one member died, 22 of 60 deleted keys can still be read" (the number depends on the ports)
source "$(dirname "$0")/common.sh"

module=github.com/olric-data/olric@v0.7.4
(
  cd "$work"
  go mod download "$module"
  go -C "$(go env GOMODCACHE)/$module" build -o "$work/olric-server" ./cmd/olric-server
) >"$work/build.log" 2>&1

ask() { redis-cli -p "$port" "$@"; }
has_members() { [ "$(ask CLUSTER.MEMBERS | grep -c 127.0.0.1)" = "$1" ]; }
routes_to() { ask CLUSTER.ROUTINGTABLE | grep -qx "127.0.0.1:$1"; }
has_forgotten() { has_members 2 && ! routes_to "$1"; }

peers=
for member in 1 2 3; do
  own=$(free_port) gossip=$(free_port)
  cat >"$work/$member.yaml" <<YAML
server: { bindAddr: 127.0.0.1, bindPort: $own, replicaCount: 3, writeQuorum: 2, readQuorum: 1, memberCountQuorum: 1 }
memberlist: { environment: lan, bindAddr: 127.0.0.1, bindPort: $gossip, peers: [$peers] }
YAML
  start "member-$member" "$work/olric-server" -c "$work/$member.yaml"
  port=${port:-$own} peers=${peers:-\"127.0.0.1:$gossip\"}
  within 60 routes_to "$own"
done
sleep 3

# each COMMAND [VALUE]: sends the command once for each key, and prints the answers.
each() { for key in $(seq 60); do echo "$1 things key-$key ${2:-}"; done | ask; }
fill() { [ "$(each DM.PUT present | grep -cx OK)" = 60 ]; }
readable() { each DM.GET | grep -cx present || true; }
delete() { [ "$(each DM.DEL | grep -cx '[01]')" = 60 ] || changed 'a delete reports an error'; }

fill
delete
left=$(readable)
echo "with three members, $left of 60 deleted keys can still be read"
[ "$left" = 0 ] || changed 'deletes fail without a failover too'

fill
kill -KILL "$pid"
within 60 has_forgotten "$own"
# The balancer runs every 15 seconds, so this gives it two turns.
sleep 35
[ "$(readable)" = 60 ] || changed 'the failover loses keys'
delete
left=$(readable)
echo "after one member died, $left of 60 deleted keys can still be read"
[ "$left" -gt 0 ] || changed 'the deleted keys are gone'
