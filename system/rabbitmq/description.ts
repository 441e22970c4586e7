// How Minos starts and observes RabbitMQ. README.md explains the choices.
import { realpathSync } from "node:fs";
import { connect } from "node:net";
import { dirname, join } from "node:path";
import { text } from "node:stream/consumers";
import {
  findProgram,
  password,
  type Address,
  type Launch,
  type NodeContext,
  type Program,
  type SystemDescription,
} from "../../cluster/index.js";
import { defaultFields, type CatalogueEntry, type Release } from "../common/entry.js";
import { programOf } from "../common/releases.js";
import { declareQueue, rabbitMqClient } from "./client.js";
import { homeOf, serverScript } from "./installation.js";
import { bootExpression, moduleName, moduleSource } from "./node-module.js";

export function describeRabbitMq(entry: CatalogueEntry, release: Release): SystemDescription {
  const program = programOf(entry, release, { command: [serverScript], ...hostFiles(release) });
  return {
    ...defaultFields(entry, release),
    unsupportedFaults: {
      "hold-threads": "RabbitMQ runs on the BEAM, whose functions have no fixed addresses",
      "disk-full": "RabbitMQ takes no message with less than 50 MB free, and such a disk has 32 MB",
    },
    functions: ["enqueue", "dequeue", "is-empty"],
    peerAddressing: "per-observer",
    ports: { client: 5672, peer: 25672, admin: 15672 },
    timing: {
      electionTimeoutMs: 2_000,
      bootTimeoutMs: 120_000,
      stopTimeoutMs: 60_000,
      loadAfterReturnMs: 5_000,
      statusEveryMs: 400,
    },
    defaults: {
      workload: "queue",
      keys: 1,
      rate_per_s: 100,
      concurrency: 9,
      time_limit_ms: 30_000,
      operation_timeout_ms: 2_000,
      recovery_bound_ms: 90_000,
    },
    toleratesDamage: true,
    damagePromise: {
      message: "A quorum queue should keep each confirmed message unless a majority of its nodes is lost for good.",
      source: "https://www.rabbitmq.com/docs/quorum-queues#data-safety",
    },
    crashPatterns: [/^BOOT FAILED/],
    electsLeaders: true,
    claimsDurability: true,
    adminActions: {
      "move-leader": {
        on: "leader",
        needsPeers: true,
        async perform({ node, admin, others: [target = node], signal, untilLeads }) {
          await askNodeModule(admin, `${password} ${erlangName(target)}`, signal);
          return untilLeads([target]);
        },
      },
    },
    thresholds: { wal_max_entries: [200, 1_000], segment_max_entries: [64, 256] },
    launch: (context) => launch(program, context),
    async setUp(clients, signal) {
      const [first] = clients.values();
      if (first !== undefined) await declareQueue(first, clients.size, signal);
    },
    async status(admin, signal, { nodes }) {
      const [stage, namedLeader] = (await askNodeModule(admin, "", signal)).split(" ");
      if (namedLeader === undefined) throw new Error("the node closed the connection");
      const leader = nodes.find((node) => erlangName(node) === namedLeader) ?? null;
      // The stage "waiting" means that the node waits for a peer to return. It counts as ready, because it could serve
      // if enough other nodes were up.
      return { ready: stage === "ready" || stage === "waiting", leader, phase: stage };
    },
    connect: (address) => Promise.resolve(rabbitMqClient(address)),
  };
}

/**
 * Sends one line to the Erlang module in the node (node-module.ts), which answers with the boot stage and the leader.
 * The line is empty, or has the password and the name of the node that should become the leader.
 */
function askNodeModule({ host, port }: Address, command: string, signal: AbortSignal): Promise<string> {
  const socket = connect({ host, port, signal });
  socket.write(`${command}\n`);
  return text(socket);
}

/** The start script on this machine, and everything that a container image needs to run it. */
function hostFiles({ path }: Release): { readonly path?: string; readonly needs?: readonly string[] } {
  if (path === null) return {};
  const home = homeOf(path);
  const erl = findProgram("erl");
  const erlang = erl === null ? [] : [erl, dirname(dirname(realpathSync(erl)))];
  return { path: join(home, "sbin", serverScript), needs: [home, ...erlang, "basename", "dirname", "df", "getconf"] };
}

/** The Erlang name of a node. Its host is never resolved, because node-module.ts supplies the addresses. */
const erlangName = (node: string): string => `${node}@localhost`;

function launch(program: Program, context: NodeContext): Launch {
  const { node, listen, peers, dataDirectory } = context;
  const addresses = [...peers, [node, listen.peer] as const, ["admin", listen.admin] as const];
  return {
    program,
    args: [
      ["-noinput", "-epmd_module", moduleName],
      // RabbitMQ asks Erlang's standard module for its own port. With this flag, that module answers without epmd,
      // Erlang's name server, which does not run here.
      ["-erl_epmd_port", String(listen.peer.port)],
      ["-kernel", "inet_dist_use_interface", `{${listen.peer.host.replaceAll(".", ",")}}`],
      configuration(context),
      ["-eval", bootExpression],
    ].flat(),
    environment: {
      ...Object.fromEntries(addresses.map(([name, { host, port }]) => [`MINOS_ADDRESS_${name}`, `${host}:${port}`])),
      MINOS_PASSWORD: password,
      HOME: dataDirectory,
      ERL_CRASH_DUMP_SECONDS: "0",
      // With the next two variables, RabbitMQ's start script replaces itself by the Erlang VM, and leaves the boot of
      // RabbitMQ to node-module.ts. Otherwise the script would stay in front of the VM, and hide its exit code.
      RABBITMQ_ALLOW_INPUT: "true",
      RABBITMQ_NODE_ONLY: "true",
      // To save processor time, the VM gets one scheduler that never busy-waits. Unlike RabbitMQ's default flags, these
      // do not bind it to the first processor.
      RABBITMQ_SERVER_ERL_ARGS: "+S 1:1 +SDcpu 1:1 +SDio 4 +sbwt none +sbwtdcpu none +sbwtdio none +zdbbl 128000",
      RABBITMQ_NODENAME: erlangName(node),
      RABBITMQ_NODE_IP_ADDRESS: listen.client.host,
      RABBITMQ_NODE_PORT: String(listen.client.port),
      RABBITMQ_DIST_PORT: String(listen.peer.port),
      // The next six paths do not exist. They keep the machine's own settings and plugins out.
      RABBITMQ_CONFIG_FILE: join(dataDirectory, "rabbitmq.conf"),
      RABBITMQ_CONFIG_FILES: join(dataDirectory, "conf.d"),
      RABBITMQ_CONF_ENV_FILE: join(dataDirectory, "rabbitmq-env.conf"),
      RABBITMQ_ADVANCED_CONFIG_FILE: join(dataDirectory, "advanced.config"),
      RABBITMQ_ENABLED_PLUGINS_FILE: join(dataDirectory, "enabled_plugins"),
      RABBITMQ_PLUGINS_DIR: join(dataDirectory, "plugins"),
      RABBITMQ_MNESIA_BASE: join(dataDirectory, "mnesia"),
      RABBITMQ_LOG_BASE: dataDirectory,
      RABBITMQ_LOGS: "-",
    },
    files: [{ path: `${moduleName}.erl`, content: moduleSource }],
  };
}

/**
 * RabbitMQ's settings, as flags of the Erlang VM. There is no configuration file, because a node would then parse all
 * its schemas at each start, which is slow.
 */
function configuration({ node, nodes, thresholds }: NodeContext): readonly string[] {
  // The first node founds the cluster. Each other node waits for those before it, and joins them.
  const earlierNodes = nodes.slice(0, nodes.indexOf(node)).map((earlier) => `'${erlangName(earlier)}'`);
  return [
    ["-rabbit", "loopback_users", "[]"],
    ["-rabbit", "cluster_nodes", `{[${earlierNodes.join(",")}],disc}`],
    ["-rabbit", "log", "[{categories,[{connection,[{level,error}]}]}]"],
    // By default, followers check only every 5 s whether their leader is silent, and most faults would end unnoticed.
    ["-aten", "poll_interval", "500"],
    ...Object.entries(thresholds).map(([name, value]) => ["-ra", name, String(value)]),
  ].flat();
}
