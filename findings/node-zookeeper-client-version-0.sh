#!/usr/bin/env bash
# The npm package node-zookeeper-client 1.1.3, with ZooKeeper 3.9.6. Needs Node.js too.
#
# Question: a znode has the version 2. A transaction checks for the version 1, and another one for the version 0.
# Guess: both are refused with BAD_VERSION.
# What happens: the check for 0 passes. The library turns that version into -1, which means any version.
# Seen: "version 1: BAD_VERSION", "version 0: committed"
source "$(dirname "$0")/common.sh"

maven org.apache.zookeeper:zookeeper:3.9.6 org.slf4j:slf4j-simple:2.0.13 org.xerial.snappy:snappy-java:1.1.10.7 io.dropwizard.metrics:metrics-core:4.2.25
rm -f "$work"/jars/logback-*.jar
(cd "$work" && npm install --no-audit --no-fund --prefix . node-zookeeper-client@1.1.3 >npm.log 2>&1)

port=$(free_port)
printf '%s\n' "dataDir=$work/data" "clientPort=$port" clientPortAddress=127.0.0.1 admin.enableServer=false >"$work/zoo.cfg"
start server java -Xmx200m -XX:TieredStopAtLevel=1 -cp "$work/jars/*" org.apache.zookeeper.server.ZooKeeperServerMain "$work/zoo.cfg"
within 60 grep -q 'Using checkIntervalMs' "$work/server.log"

cat >"$work/check.js" <<'JS'
const client = require("node-zookeeper-client").createClient(`127.0.0.1:${process.argv[2]}`);
const call = (target, name, ...args) => new Promise((resolve) => target[name](...args, resolve));
client.once("connected", async () => {
  await call(client, "create", "/value", Buffer.from("a"));
  await call(client, "setData", "/value", Buffer.from("b"));
  await call(client, "setData", "/value", Buffer.from("c"));
  for (const version of [1, 0]) {
    const error = await call(client.transaction().check("/value", version), "commit");
    console.log(`version ${version}: ${error?.name ?? "committed"}`);
  }
  client.close();
});
client.connect();
JS

seen=$(timeout 60 node "$work/check.js" "$port")
echo "$seen"
[ "$seen" = $'version 1: BAD_VERSION\nversion 0: committed' ] || changed 'the checks have other results'
