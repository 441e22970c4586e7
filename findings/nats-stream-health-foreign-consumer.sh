#!/usr/bin/env bash
# nats-server 2.14.5 with @nats-io/transport-node 3.3.1, three servers without any fault. Needs Go and Node.js.
#
# Question: a stream has three replicas, and a consumer with one, as each watcher of a bucket has. What does
# `/healthz?account=…&stream=…` say on each server?
# Guess: it is a part of the plain `/healthz`, so it passes wherever that does.
# What happens: the plain check passes on all servers, and that of the stream fails on the two that do not hold the consumer.
# Seen: "whole server: 3 healthy", "one stream: 1 healthy", and "… is not current: consumer not found"
source "$(dirname "$0")/common.sh"

cd "$work"
CGO_ENABLED=0 GOBIN="$work" go install github.com/nats-io/nats-server/v2@v2.14.5 >build.log 2>&1
npm install --prefix . --ignore-scripts @nats-io/transport-node@3.3.1 >npm.log 2>&1

routes=()
for _ in 0 1 2; do routes+=("nats://127.0.0.1:$(free_port)"); done
monitors=()
for i in 0 1 2; do
  client=$(free_port)
  monitors+=("$(free_port)")
  start "server-$i" ./nats-server -js -sd "data-$i" -n "$i" -a 127.0.0.1 -p "$client" -m "${monitors[i]}" \
    --cluster_name c --cluster "${routes[i]}" --routes "${routes[0]},${routes[1]},${routes[2]}"
done

cat >health.mjs <<'SCRIPT'
import { setTimeout as sleep } from "node:timers/promises";
import { connect } from "@nats-io/transport-node";

async function until(look) {
  for (let tries = 0; tries < 60; tries += 1, await sleep(300)) {
    const found = await look().catch(() => null);
    if (found) return found;
  }
  throw new Error(`waited in vain: ${look}`);
}

const [port, ...monitors] = process.argv.slice(2).map(Number);
const connection = await until(() => connect({ port }));
const create = (what, body) =>
  until(async () => (await connection.request(`$JS.API.${what}`, JSON.stringify(body))).json().created);

async function showHealth(label, query) {
  const ask = async (monitor) => (await fetch(`http://127.0.0.1:${monitor}/healthz${query}`)).json();
  const failed = (await Promise.all(monitors.map(ask))).filter(({ status }) => status !== "ok");
  console.log(`${label}: ${monitors.length - failed.length} healthy`, failed[0]?.error ?? "");
}

await create("STREAM.CREATE.s", { name: "s", num_replicas: 3 });
await create("CONSUMER.CREATE.s.c", { stream_name: "s", config: { durable_name: "c", ack_policy: "explicit", num_replicas: 1 } });
// The check passes over a consumer that is only a few seconds old.
await sleep(8000);
await showHealth("whole server", "");
await showHealth("one stream", "?account=$G&stream=s");
process.exit(0);
SCRIPT
timeout 120 node health.mjs "$client" "${monitors[@]}" | tee seen.txt
grep -q '^whole server: 3 healthy' seen.txt || changed 'the plain check failed'
grep -q '^one stream: 1 healthy' seen.txt || changed 'the check of the stream did not fail on two servers'
