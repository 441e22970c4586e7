// Starts a node of Galera so that all its traffic passes the proxies. README.md gives the reasons.
import { realpathSync } from "node:fs";
import { dirname } from "node:path";
import { textOf, type Launch, type NodeContext } from "../../cluster/index.js";
import { password } from "../common/password.js";
import { createTable } from "../common/sql.js";
import { shellScript } from "../common/shell-script.js";
import type { GaleraSettings } from "./index.js";

/**
 * The first start of the first node founds the cluster, and the others copy its data.
 * A later start first recovers the node's position, as Debian's service does.
 */
const script = String.raw`
cd "$DATA"
mkdir -p bin
install transfer.sh bin/wsrep_sst_minos
export PATH="$DATA/bin:$BASE/bin:$BASE/scripts:$PATH"
if [ -d mariadb/mysql ]; then
  position=$("$@" --wsrep-recover 2>&1 | sed -n 's/.*Recovered position: *//p')
  [ -z "$position" ] || set -- "$@" "--wsrep-start-position=$position"
elif [ "$FOUNDS" = true ] && [ ! -d mariadb ]; then
  mariadb-install-db --defaults-file=my.cnf --basedir="$BASE" --skip-test-db --skip-name-resolve --extra-file=setup.sql
  set -- "$@" --wsrep-new-cluster
fi
mkdir -p mariadb
exec "$@"`;

/** The user gets no rights outside of its database. All other users log in only through the socket. */
const setup = `FLUSH PRIVILEGES;
CREATE DATABASE minos;
CREATE USER minos IDENTIFIED BY '${password}';
GRANT ALL ON minos.* TO minos;
USE minos;
${createTable};
`;

/**
 * MariaDB's transfer by rsync, with two changes. The receiver names its proxy to the sender. And the
 * sender skips `sync`, which would flush the disks of all other nodes and runs on this machine.
 */
const transferScript = ({ node, addressOf }: NodeContext): string => `#!/bin/bash
set -o pipefail
sync() { :; }
export -f sync
wsrep_sst_rsync "$@" | sed -u 's|^ready [^/]*|ready ${textOf(addressOf(node, "snapshot"))}|'
`;

/**
 * Galera always tells its peers the port on which it listens. So it listens on the port number of
 * its shared address, at another loopback address, and a relay leads there.
 */
const hiddenAddress = ({ node, addressOf }: NodeContext, portName: string): string =>
  `127.0.0.2:${addressOf(node, portName).port}`;

function relay(context: NodeContext, portName: string): Pick<Launch, "program" | "args"> {
  const { host, port } = context.listenOn(portName);
  return {
    program: { kind: "executable", path: "socat" },
    args: [
      `TCP4-LISTEN:${port},bind=${host},fork,reuseaddr,nodelay`,
      `TCP4:${hiddenAddress(context, portName)},bind=${host},nodelay`,
    ],
  };
}

export function launch(server: string, settings: GaleraSettings, context: NodeContext): Launch {
  const { node, nodes, dataDirectory } = context;
  return {
    ...shellScript(script, [server, `--defaults-file=${dataDirectory}/my.cnf`], [server]),
    companions: [relay(context, "peer"), relay(context, "increment")],
    environment: {
      DATA: dataDirectory,
      BASE: dirname(dirname(realpathSync(server))),
      FOUNDS: String(node === nodes[0]),
      LANG: "C",
    },
    files: [
      { path: "my.cnf", content: configuration(settings, context) },
      { path: "setup.sql", content: setup },
      { path: "transfer.sh", content: transferScript(context) },
    ],
  };
}

function configuration(settings: GaleraSettings, context: NodeContext): string {
  const { node, peers, listen, listenOn, addressOf, dataDirectory } = context;
  const providerOptions = [
    `gmcast.listen_addr=tcp://${hiddenAddress(context, "peer")}`,
    `ist.recv_bind=${hiddenAddress(context, "increment")}`,
    `ist.recv_addr=${textOf(addressOf(node, "increment"))}`,
    "gcache.size=16M",
    // By default, a starting node exits after 30 s without a majority.
    "pc.wait_prim_timeout=PT1H",
  ];
  return `[mysqld]
datadir="${dataDirectory}/mariadb"
tmpdir="${dataDirectory}"
socket=mariadb.sock
bind_address=${listen.client.host}
port=${listen.client.port}
skip_name_resolve
log_warnings=1
transaction_isolation=${settings.isolation}
innodb_snapshot_isolation=${settings.innodb_snapshot_isolation}
idle_transaction_timeout=10
innodb_buffer_pool_size=32M
innodb_log_file_size=8M
innodb_use_native_aio=off
aria_pagecache_buffer_size=4M
key_buffer_size=1M
binlog_format=row
wsrep_on=on
wsrep_sync_wait=1
wsrep_provider=/usr/lib/galera/libgalera_smm.so
wsrep_provider_options="${providerOptions.join(";")}"
wsrep_cluster_address=gcomm://${[...peers.values()].map(textOf).join(",")}
wsrep_node_name=${node}
wsrep_node_address=${textOf(addressOf(node))}
wsrep_sst_method=minos
wsrep_sst_receive_address=${textOf(listenOn("snapshot"))}
`;
}
