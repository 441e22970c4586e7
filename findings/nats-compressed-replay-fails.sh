#!/usr/bin/env bash
# nats-server 2.15.3 with @nats-io/transport-node 3.3.1, three servers with `sync_interval: always`. Needs Go and Node.js.
#
# Question: a compressed stream with three replicas gets two messages. The servers restart in order, the stream gets ten
# more, and the servers are killed. Does the stream serve again?
# Guess: yes, with all twelve messages, as a stream without compression does.
# What happens: no server can recover it. A start cuts the stream back to its last snapshot, which lies in a file that has
# been compressed since. The server cuts that file as if it were not compressed, and then cannot read it.
# Seen on each server: "Error preparing WAL replay recovery for stream '$G > s2': smb.truncate: error reading compression
# reader: s2: corrupt input"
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

const [port, step, stream, count] = process.argv.slice(2);
const connection = await connect({ port: Number(port) });

async function ask(subject, body) {
  const answer = (await connection.request(subject, JSON.stringify(body))).json();
  if (answer.error !== undefined) throw new Error(answer.error.description);
  return answer;
}

if (step === "create") {
  // With this limit, each file takes five of the messages.
  const config = { name: stream, num_replicas: 3, max_bytes: 125000, compression: stream };
  await ask(`$JS.API.STREAM.CREATE.${stream}`, config);
} else if (step === "publish") {
  for (let left = Number(count); left > 0; left -= 1) await ask(stream, "x".repeat(6000));
} else {
  const { cluster } = await ask(`$JS.API.STREAM.INFO.${stream}`);
  if (cluster.leader === undefined) throw new Error("the stream has no leader yet");
  await ask(`$JS.API.STREAM.MSG.GET.${stream}`, { seq: Number(count) });
}
await connection.close();
SCRIPT
client() { timeout 30 node client.mjs "${ports[0]}" "$@"; }

# Each stream is named after its compression.
start_all
for stream in none s2; do
  within 60 client create "$stream"
  client publish "$stream" 2
done
stop_all INT

start_all
for stream in none s2; do
  within 60 client read "$stream" 2
  client publish "$stream" 10
done
# A server compresses a full file in the background.
sleep 1
stop_all KILL

start_all
within 60 client read none 12 || changed 'the stream without compression did not recover'
if within 20 client read s2 12; then changed 'the compressed stream has recovered'; fi
grep -h -o 'Error preparing WAL replay recovery.*' n?.log | tee seen.txt
[ "$(grep -c 's2: corrupt input' seen.txt)" = 3 ] || changed 'the servers give another reason'
