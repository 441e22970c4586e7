// Starts a node of Galera so that all its traffic passes Minos' proxies. That takes some effort, because Galera tells
// its peers the port on which it listens, and they would dial that port directly. README.md gives the details.
//
// So Galera listens on the same port number as its proxy, but at 127.0.0.2, where no peer dials. A relay (socat) joins
// the two:
//
//   peer -> proxy at 127.0.0.1:P -> relay at the node's own port -> Galera at 127.0.0.2:P
import { existsSync, realpathSync } from "node:fs";
import { dirname } from "node:path";
import { scriptText } from "../../common/index.js";
import { textOf, password, type Address, type Launch, type NodeContext, type NodeName } from "../../cluster/index.js";
import { createTable } from "../common/sql.js";
import { shellScript } from "../common/shell-script.js";
import type { GaleraSettings } from "./index.js";

/** The user `minos` gets no rights outside of its database. All other users can log in only through the Unix socket. */
const setup = `FLUSH PRIVILEGES;
CREATE DATABASE minos;
CREATE USER minos IDENTIFIED BY '${password}';
GRANT ALL ON minos.* TO minos;
USE minos;
${createTable};
`;

/** Where Galera really listens for one of the node's ports. */
const hiddenAddress = ({ node, addressOf }: NodeContext, portName: string): string =>
  `127.0.0.2:${addressOf(node, portName).port}`;

const loopback = "127.0.0.1";

/**
 * The address by which Galera knows a node. Nodes tell each other the IP addresses at which they see their peers, so an
 * address must mean the same peer to all of them. In containers, a peer's host name leads to a different proxy in each
 * node. So Galera always gets a loopback address, and in containers a further relay forwards that to the host name.
 */
const knownAddress = ({ addressOf }: NodeContext, node: NodeName): Address => ({ ...addressOf(node), host: loopback });

const relay = ({ host, port }: Address, target: string): Pick<Launch, "program" | "args"> => ({
  program: { kind: "executable", path: "socat" },
  args: [`TCP4-LISTEN:${port},bind=${host},fork,reuseaddr,nodelay`, `TCP4:${target},nodelay`],
});

/**
 * The relays of a node. `inward` ones lead from its own ports to Galera, and `outward` ones from Galera to the proxies.
 */
function relays(context: NodeContext): NonNullable<Launch["companions"]> {
  const { node, nodes, listenOn, addressOf } = context;
  // An inward relay listens on the node's own host and not on 0.0.0.0, which would include the hidden address. It dials
  // from 127.0.0.1, because Galera takes the source of a connection for the address of the calling peer.
  const inward = ["peer", "increment"].map((name) =>
    relay({ ...listenOn(name), host: addressOf(node).host }, `${hiddenAddress(context, name)},bind=${loopback}`),
  );
  const outward = nodes
    .filter((member) => addressOf(member).host !== loopback)
    .map((member) => relay(knownAddress(context, member), textOf(addressOf(member))));
  return [...inward, ...outward];
}

/** The library that implements Galera's replication, which MariaDB loads. */
const provider = "/usr/lib/galera/libgalera_smm.so";

/**
 * What a container image needs: the parts of MariaDB, wherever its package has them, and the commands that the scripts
 * call.
 */
function needsOf(installFolder: string): readonly string[] {
  const programs = ["mariadb-install-db", "my_print_defaults", "resolveip", "wsrep_sst_common", "wsrep_sst_rsync"];
  const parts = ["share/mysql", "share/mariadb", ...programs.map((name) => `bin/${name}`)];
  const commands =
    "awk basename cat chmod cut date dirname find grep head install mkdir ps rm rsync sed sleep touch tr uname xargs";
  return [
    ...parts.map((part) => `${installFolder}/${part}`).filter((path) => existsSync(path)),
    provider,
    "/bin/bash",
    ...commands.split(" "),
  ];
}

export function launch(server: string, settings: GaleraSettings, context: NodeContext): Launch {
  const { node, nodes, dataDirectory } = context;
  const installFolder = dirname(dirname(realpathSync(server)));
  const script = scriptText("system/galera/scripts/start.sh");
  return {
    ...shellScript(script, [server, `--defaults-file=${dataDirectory}/my.cnf`], [server, ...needsOf(installFolder)]),
    companions: relays(context),
    environment: {
      DATA: dataDirectory,
      BASE: installFolder,
      FOUNDS: String(node === nodes[0]),
      TRANSFER_PROXY: textOf(context.addressOf(node, "snapshot")),
      LANG: "C",
    },
    files: [
      { path: "my.cnf", content: configuration(settings, context) },
      { path: "setup.sql", content: setup },
      { path: "transfer.sh", content: scriptText("system/galera/scripts/transfer.sh") },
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
wsrep_provider=${provider}
wsrep_provider_options="${providerOptions.join(";")}"
wsrep_cluster_address=gcomm://${[...peers.keys()].map((peer) => textOf(knownAddress(context, peer))).join(",")}
wsrep_node_name=${node}
wsrep_node_address=${textOf(addressOf(node))}
wsrep_sst_method=minos
wsrep_sst_receive_address=${textOf(listenOn("snapshot"))}
`;
}
