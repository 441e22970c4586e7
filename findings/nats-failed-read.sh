#!/usr/bin/env bash
# nats-server 2.14.5 and 2.15.3 with @nats-io/transport-node 3.3.1, one server. Needs Go, Node.js and strace.
#
# Question: a server was killed. During its next start, it cannot read one file (EIO): a block of messages, or in an encrypted
# store the key of that block. It then starts once more, on a healthy disk. Does it still have the messages?
# Guess: yes. A server may refuse a stream that it cannot read, but has no reason to change its files.
# What happens: 2.14.5 cleans up as if it had failed to create a new stream, and so deletes the stream's whole folder. 2.15.3 no
# longer does that. But both take an unreadable key for a missing one, and overwrite it with a new one.
# Seen: "stream not found" for both files in 2.14.5, "2.15.3, 1.blk: 100 messages" and "2.15.3, 1.key: 0 messages"
source "$(dirname "$0")/common.sh"

cd "$work"
npm install --prefix . --ignore-scripts @nats-io/transport-node@3.3.1 >npm.log 2>&1

cat >client.mjs <<'SCRIPT'
import { connect } from "@nats-io/transport-node";

const [port, task] = process.argv.slice(2);
const connection = await connect({ port: Number(port) });
const ask = async (subject, body) => (await connection.request(subject, JSON.stringify(body), { timeout: 10_000 })).json();

if (task === "fill") {
  await ask("$JS.API.STREAM.CREATE.s", { name: "s" });
  for (let number = 0; number < 100; number += 1) await ask("s", number);
}
const { state, error } = await ask("$JS.API.STREAM.INFO.s", {});
console.log(error?.description ?? `${state.messages} messages`);
process.exit(0);
SCRIPT

# serve NAME [WRAPPER…]: starts the server of $version on $store and a new $port, and waits until it is ready.
serve() {
  local name=$store-$1
  shift
  port=$(free_port)
  start "$name" "$@" "$version/nats-server" -c "$file.conf" -sd "$work/$store" -a 127.0.0.1 -p "$port"
  within 60 grep -q 'Server is ready' "$name.log"
}

kill_server() {
  kill -KILL "$pid"
  within 10 test ! -e "/proc/$pid"
}

echo 'jetstream { sync_interval: always }' >1.blk.conf
echo 'jetstream { sync_interval: always, key: "made-up" }' >1.key.conf

for version in 2.14.5 2.15.3; do
  CGO_ENABLED=0 GOBIN="$work/$version" go install "github.com/nats-io/nats-server/v2@v$version" >build.log 2>&1
  for file in 1.blk 1.key; do
    store=$version-$file
    serve first
    node client.mjs "$port" fill >/dev/null
    kill_server

    serve control
    [ "$(node client.mjs "$port" count)" = '100 messages' ] || changed 'a kill alone has lost messages'
    kill_server

    serve failing strace -D -f -o calls.txt -P "$work/$store/jetstream/\$G/streams/s/msgs/$file" -e inject=read:error=EIO
    kill_server
    grep -q INJECTED calls.txt || changed 'no read has failed'

    serve healthy
    echo "$version, $file: $(node client.mjs "$port" count)" | tee -a seen.txt
  done
done
grep -q '^2.14.5, 1.blk: stream not found' seen.txt || changed '2.14.5 has kept the stream'
grep -q '^2.15.3, 1.blk: 100 messages' seen.txt || changed '2.15.3 has lost an unreadable block'
! grep -q '1.key: 100 messages' seen.txt || changed 'the messages have survived an unreadable key'
