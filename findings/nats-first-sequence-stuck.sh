#!/usr/bin/env bash
# nats-server 2.15.3 with @nats-io/transport-node 3.3.1, one server without any fault. Needs Go and Node.js.
#
# Question: a purge up to a deleted message leaves a stream empty. It then gets the messages 4 to 6, of which 4 is deleted.
# What is its `first_seq`?
# Guess: 5, the number of its oldest message.
# What happens: it stays 4, and a get of that number finds nothing.
# Seen: "first_seq is 4, and that message is gone"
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
import { connect } from "@nats-io/transport-node";

const [port] = process.argv.slice(2);
const connection = await connect({ port: Number(port) });
const ask = async (verb, body) => (await connection.request(`$JS.API.STREAM.${verb}.s`, JSON.stringify(body))).json();

const remove = (seq) => ask("MSG.DELETE", { seq, no_erase: true });
async function publishThree() {
  for (const text of ["a", "b", "c"]) await connection.request("s", text);
}

await ask("CREATE", { name: "s" });
await publishThree();
await remove(3);
await remove(2);
await ask("PURGE", { seq: 2 });
await publishThree();
await remove(4);

const { first_seq: seq } = (await ask("INFO")).state;
const { message } = await ask("MSG.GET", { seq });
console.log(`first_seq is ${seq}, and that message is ${message === undefined ? "gone" : "there"}`);
await connection.close();
SCRIPT

serve
timeout 60 node client.mjs "$port" | tee seen.txt
grep -q '^first_seq is 4, and that message is gone' seen.txt || changed 'first_seq has moved on'
