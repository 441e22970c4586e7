#!/usr/bin/env bash
# ZooKeeper 3.9.6, one server, no fault. Needs Node.js too.
#
# Question: a client sets the data of a znode while it creates children of the root. Does the server's check of its own
# digest stay quiet?
# Guess: yes, whichever znode it is. Nothing is wrong with the data.
# What happens: it stays quiet for /other. For the root itself, the server logs "Digests are not matching".
# Seen: "/other: 0 alarms", then "/: 1 alarms"
source "$(dirname "$0")/common.sh"

maven org.apache.zookeeper:zookeeper:3.9.6 org.slf4j:slf4j-simple:2.0.13 org.xerial.snappy:snappy-java:1.1.10.7 io.dropwizard.metrics:metrics-core:4.2.25
rm -f "$work"/jars/logback-*.jar
(cd "$work" && npm install --no-audit --no-fund --prefix . node-zookeeper-client@1.1.3 >npm.log 2>&1)

port=$(free_port)
printf '%s\n' "dataDir=$work/data" "clientPort=$port" clientPortAddress=127.0.0.1 admin.enableServer=false >"$work/zoo.cfg"
start server java -Xmx200m -XX:TieredStopAtLevel=1 -cp "$work/jars/*" org.apache.zookeeper.server.ZooKeeperServerMain "$work/zoo.cfg"
within 60 grep -q 'Using checkIntervalMs' "$work/server.log"

cat >"$work/write.js" <<'JS'
const [port, path] = process.argv.slice(2);
const client = require("node-zookeeper-client").createClient(`127.0.0.1:${port}`);
const call = (name, ...args) => new Promise((resolve) => client[name](...args, resolve));
client.once("connected", async () => {
  await call("create", "/other", Buffer.from("0"));
  const writes = Array.from({ length: 50 }, (_, index) => [
    call("setData", path, Buffer.from(String(index))),
    call("create", `/child-${path.length}-${index}`, Buffer.from("0")),
  ]);
  await Promise.all(writes.flat());
  client.close();
});
client.connect();
JS

alarms_after_writes_to() {
  timeout 60 node "$work/write.js" "$port" "$1"
  alarms=$(grep -c 'Digests are not matching' "$work/server.log" || true)
  echo "$1: $alarms alarms"
}
alarms_after_writes_to /other
[ "$alarms" = 0 ] || changed 'writes to another znode set off the alarm too'
alarms_after_writes_to /
[ "$alarms" != 0 ] || changed 'writes to the root set off no alarm'
