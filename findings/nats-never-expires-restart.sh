#!/usr/bin/env bash
# nats-server 2.15.3 with @nats-io/transport-node 3.3.1, one server. Needs Go and Node.js.
#
# Question: a stream has a `max_age` of 1 s, and a message with the header `Nats-TTL: never`. Is that message still there
# after an orderly restart?
# Guess: yes, because that header exempts a message from `max_age`, and a restart changes nothing about a stream.
# What happens: the running server keeps the message beyond its age, and the next start deletes it.
# Seen: "before the restart: 1 stored" and "after the restart: 0 stored"
source "$(dirname "$0")/common.sh"

cd "$work"
CGO_ENABLED=0 GOBIN="$work" go install github.com/nats-io/nats-server/v2@v2.15.3 >build.log 2>&1
npm install --prefix . --ignore-scripts @nats-io/transport-node@3.3.1 >npm.log 2>&1

port=$(free_port)
echo 'jetstream { store_dir: data, sync_interval: always }' >server.conf
serve() {
  : >server.log
  start server ./nats-server -c server.conf -a 127.0.0.1 -p "$port"
  within 30 grep -q 'Server is ready' server.log
}

cat >client.mjs <<'SCRIPT'
import { setTimeout as sleep } from "node:timers/promises";
import { connect, headers } from "@nats-io/transport-node";

const [port, moment] = process.argv.slice(2);
const connection = await connect({ port: Number(port) });
const ask = async (verb, body) => (await connection.request(`$JS.API.STREAM.${verb}.s`, JSON.stringify(body))).json();

if (moment === "before") {
  await ask("CREATE", { name: "s", max_age: 1e9, allow_msg_ttl: true });
  const fields = headers();
  fields.set("Nats-TTL", "never");
  await connection.request("s", "lasting", { headers: fields, timeout: 5000 });
  await sleep(4000);
}
console.log(`${moment} the restart: ${(await ask("INFO")).state.messages} stored`);
await connection.close();
SCRIPT

serve
timeout 60 node client.mjs "$port" before | tee seen.txt
kill -INT "$pid"
within 30 test ! -e "/proc/$pid"
serve
timeout 60 node client.mjs "$port" after | tee -a seen.txt

grep -q '^before the restart: 1 stored' seen.txt || changed 'the running server did not keep the message'
grep -q '^after the restart: 0 stored' seen.txt || changed 'the message has survived the restart'
