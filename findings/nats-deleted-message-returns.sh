#!/usr/bin/env bash
# nats-server 2.15.3 with @nats-io/transport-node 3.3.1, one server with `sync_interval: always`. Needs Go and Node.js.
#
# Question: a client deletes a message in the first file of a stream, and then all messages in its second file. Are
# they all still gone after a kill?
# Guess: yes, because each deletion writes a tombstone, and the server has synced it.
# What happens: the message that was deleted last can be read again.
# Seen: "before the kill: 1 2 4 5" and "after the kill: 1 2 4 5 6"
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

const [port, moment] = process.argv.slice(2);
const connection = await connect({ port: Number(port) });
const ask = async (verb, body) => (await connection.request(`$JS.API.STREAM.${verb}.s`, JSON.stringify(body))).json();

const remove = (seq) => ask("MSG.DELETE", { seq, no_erase: true });

if (moment === "before") {
  // With this limit, each file takes five of the large messages.
  await ask("CREATE", { name: "s", max_bytes: 125000 });
  for (let count = 0; count < 6; count += 1) await connection.request("s", "x".repeat(6000));
  await remove(3);
  await connection.request("s", "small");
  await remove(7);
  await remove(6);
}
const answers = await Promise.all([1, 2, 3, 4, 5, 6, 7].map((seq) => ask("MSG.GET", { seq })));
console.log(`${moment} the kill: ${answers.flatMap(({ message }) => message?.seq ?? []).join(" ")}`);
await connection.close();
SCRIPT

serve
timeout 60 node client.mjs "$port" before | tee seen.txt
kill -KILL "$pid"
within 30 test ! -e "/proc/$pid"
serve
timeout 60 node client.mjs "$port" after | tee -a seen.txt

grep -q '^before the kill: 1 2 4 5$' seen.txt || changed 'a deletion had no effect'
grep -q '^after the kill: 1 2 4 5 6$' seen.txt || changed 'the deleted message did not return'
