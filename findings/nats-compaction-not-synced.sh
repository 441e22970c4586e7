#!/usr/bin/env bash
# nats-server 2.14.5 and 2.15.3 with @nats-io/transport-node 3.3.1, one server without any fault. Needs Go, Node.js and strace.
#
# Question: a server has `sync_interval: always`. It compacts a block in which most messages are replaced, by writing the others
# to a new file. Does it sync that file before it renames it over the block?
# Guess: yes, because those messages were acknowledged as durable.
# What happens: 2.14.5 does not, and leaves the sync to a timer of two minutes. A power cut in between can take the whole block.
# Seen: "2.14.5: write renameat" and "2.15.3: O_SYNC write renameat"
source "$(dirname "$0")/common.sh"

cd "$work"
npm install --prefix . --ignore-scripts @nats-io/transport-node@3.3.1 >npm.log 2>&1
echo 'jetstream { sync_interval: always }' >server.conf

cat >fill.mjs <<'SCRIPT'
import { connect } from "@nats-io/transport-node";

const connection = await connect({ port: Number(process.argv[2]) });
const ask = (subject, body) => connection.request(subject, JSON.stringify(body), { timeout: 10_000 });

await ask("$JS.API.STREAM.CREATE.s", { name: "s", subjects: ["kept", "replaced"], max_msgs_per_subject: 1 });
await ask("kept", 1);
for (let count = 0; count < 100; count += 1) await ask("replaced", "x".repeat(100_000));
process.exit(0);
SCRIPT

for version in 2.14.5 2.15.3; do
  CGO_ENABLED=0 GOBIN="$work/$version" go install "github.com/nats-io/nats-server/v2@v$version" >build.log 2>&1
  port=$(free_port)
  start "$version" strace -D -f -o "$version.txt" -P "$work/$version/jetstream/\$G/streams/s/msgs/1.new" \
    "$version/nats-server" -c server.conf -sd "$work/$version" -a 127.0.0.1 -p "$port"
  within 60 grep -q 'Server is ready' "$version.log"

  node fill.mjs "$port"
  echo "$version: $(grep -oE 'O_D?SYNC|write|f(data)?sync|renameat' "$version.txt" | uniq | xargs)" | tee -a seen.txt
done
grep -qx '2.14.5: write renameat' seen.txt || changed '2.14.5 has not just written and renamed the file'
grep -qi '^2.15.3: .*sync.* renameat' seen.txt || changed '2.15.3 has not synced the file'
