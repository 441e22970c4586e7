#!/usr/bin/env bash
# etcd 3.7.4, three members. Needs Go and curl.
#
# Question: a member catches up by renaming a received snapshot over its database. A rename that no sync
# of the folder has followed can be lost. What does the member do if both files are back under their old names?
# Guess: it sees that the database is older than the snapshot, and renames the snapshot again. etcd has
# code for exactly that.
# What happens: when the member closed the old database, it wrote the snapshot's index into it. So that
# file now looks up to date, the snapshot is skipped, and linearizable reads lack the keys in between.
# The script keeps the old file by a hard link, and undoes the rename itself. It changes no byte.
# Seen: "keys at the members: 41 41 1"
source "$(dirname "$0")/common.sh"

cd "$work"
go mod init finding >build.log 2>&1
go get go.etcd.io/etcd/server/v3@v3.7.4 >>build.log 2>&1
CGO_ENABLED=0 go build -mod=mod -o etcd go.etcd.io/etcd/server/v3 >>build.log 2>&1

for i in 0 1 2; do
  clients[i]="http://127.0.0.1:$(free_port)"
  peers[i]="http://127.0.0.1:$(free_port)"
done

start_member() {
  start "member-$1" ./etcd --name "$1" --data-dir "data-$1" --snapshot-count 10 --snapshot-catchup-entries 2 \
    --listen-client-urls "${clients[$1]}" --advertise-client-urls "${clients[$1]}" \
    --listen-peer-urls "${peers[$1]}" --initial-advertise-peer-urls "${peers[$1]}" \
    --initial-cluster "0=${peers[0]},1=${peers[1]},2=${peers[2]}"
}

stop_last_member() {
  kill "$pid"
  within 20 bash -c "! kill -0 $pid"
}

ask() {
  curl --silent --fail --noproxy '*' --max-time 2 "${clients[$1]}/v3/kv/$2" --data "$3"
}

put() {
  within 20 ask 0 put "{\"key\": \"$(printf 'key %s' "$1" | base64)\"}"
}

count_keys() {
  ask "$1" range '{"key": "AA==", "range_end": "AA==", "count_only": true}' | grep -oP '"count":\s*"\K\d+'
}

for i in 0 1 2; do start_member "$i"; done
put 0
within 20 count_keys 2
stop_last_member
for key in $(seq 40); do put "$key"; done

folder=data-2/member/snap
ln "$folder/db" old-database
start_member 2
within 20 grep -q '"applied snapshot"' member-2.log || changed 'the member got no snapshot'
within 20 count_keys 2
[ "$(count_keys 2)" = 41 ] || changed 'the member did not catch up'
stop_last_member

snapshot=$(grep -oP '[0-9a-f]{16}\.snap\.db' member-2.log | tail -n 1)
mv "$folder/db" "$folder/$snapshot"
mv old-database "$folder/db"
start_member 2
within 20 count_keys 2 || changed 'the member does not serve'

echo "keys at the members: $(count_keys 0) $(count_keys 1) $(count_keys 2)"
[ "$(count_keys 2)" -lt 41 ] || changed 'the member has all keys'
