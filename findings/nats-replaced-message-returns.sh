#!/usr/bin/env bash
# nats-server 2.15.3 with @nats-io/transport-node 3.3.1, one server with `sync_interval: always`. Needs Go and Node.js.
#
# Question: a stream keeps one message for each subject, as a bucket does. A second message replaces the first, and is then
# deleted. What does the subject hold after a kill?
# Guess: nothing, because the server has acknowledged and synced each step.
# What happens: the replaced message is back.
# Seen: "before the kill: nothing" and "after the kill: replaced"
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

if (moment === "before") {
  await ask("CREATE", { name: "s", subjects: ["s.*"], max_msgs_per_subject: 1 });
  await connection.request("s.other", "kept");
  await connection.request("s.key", "replaced");
  await connection.request("s.key", "deleted");
  await ask("MSG.DELETE", { seq: 3, no_erase: true });
}
const { message } = await ask("MSG.GET", { last_by_subj: "s.key" });
console.log(`${moment} the kill: ${message === undefined ? "nothing" : atob(message.data)}`);
await connection.close();
SCRIPT

serve
timeout 60 node client.mjs "$port" before | tee seen.txt
kill -KILL "$pid"
within 30 test ! -e "/proc/$pid"
serve
timeout 60 node client.mjs "$port" after | tee -a seen.txt

grep -q '^before the kill: nothing' seen.txt || changed 'the subject was not empty before the kill'
grep -q '^after the kill: replaced' seen.txt || changed 'the replaced message did not return'
