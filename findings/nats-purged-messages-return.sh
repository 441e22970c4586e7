#!/usr/bin/env bash
# nats-server 2.15.3 with @nats-io/transport-node 3.3.1, three servers with `sync_interval: always`. Needs Go and Node.js.
#
# Question: a client publishes five messages to a stream with three replicas, purges all but the newest two, and publishes
# one more. How many does the stream have after the servers were killed?
# Guess: three, because the purge is in the Raft log, and each server has synced that.
# What happens: it has all six. A start cuts the stream back to its last snapshot and replays the log, but the replay
# skips a purge with `keep`.
# Seen: "before the kill: 3 messages" and "after the kill: 6 messages"
source "$(dirname "$0")/common.sh"

cd "$work"
CGO_ENABLED=0 GOBIN="$work" go install github.com/nats-io/nats-server/v2@v2.15.3 >build.log 2>&1
npm install --prefix . --ignore-scripts @nats-io/transport-node@3.3.1 >npm.log 2>&1

ports=("$(free_port)" "$(free_port)" "$(free_port)")
route_ports=("$(free_port)" "$(free_port)" "$(free_port)")
routes=$(printf 'nats://127.0.0.1:%s,' "${route_ports[@]}")
servers=()

start_all() {
  for index in 0 1 2; do
    echo "jetstream { store_dir: data$index, sync_interval: always }" >"n$index.conf"
    start "n$index" ./nats-server -c "n$index.conf" -n "n$index" -a 127.0.0.1 -p "${ports[index]}" \
      --cluster_name c --cluster "nats://127.0.0.1:${route_ports[index]}" --routes "${routes%,}"
    servers[index]=$pid
  done
}

# stop_all SIGNAL
stop_all() {
  kill "-$1" "${servers[@]}"
  for server in "${servers[@]}"; do within 30 test ! -e "/proc/$server"; done
}

cat >client.mjs <<'SCRIPT'
import { connect } from "@nats-io/transport-node";

const [port, step] = process.argv.slice(2);
const connection = await connect({ port: Number(port) });

async function ask(verb, body) {
  const answer = (await connection.request(`$JS.API.STREAM.${verb}.s`, JSON.stringify(body))).json();
  if (answer.error !== undefined) throw new Error(answer.error.description);
  return answer;
}

if (step === "create") {
  await ask("CREATE", { name: "s", num_replicas: 3 });
} else if (step === "fill") {
  for (const text of ["a", "b", "c", "d", "e"]) await connection.request("s", text);
  await ask("PURGE", { keep: 2 });
  await connection.request("s", "f");
} else {
  const { state, cluster } = await ask("INFO");
  if (cluster.leader === undefined || state.last_seq !== 6) throw new Error("the stream has not recovered yet");
  console.log(`${step} the kill: ${state.messages} messages`);
}
await connection.close();
SCRIPT
client() { timeout 30 node client.mjs "${ports[0]}" "$1"; }

start_all
within 60 client create
client fill
client before | tee seen.txt
stop_all KILL
start_all
within 60 client after
client after | tee -a seen.txt

grep -q '^before the kill: 3 messages$' seen.txt || changed 'the purge had no effect'
grep -q '^after the kill: 6 messages$' seen.txt || changed 'the purged messages did not return'
