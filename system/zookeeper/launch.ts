// The command line and the files of one server. Servers find each other in one of two ways. If the members are fixed,
// each server has its own list of peers, with the addresses of its proxies. If the run changes members, ZooKeeper
// requires one list for all servers, which then holds host names (named-peers.ts).
import { join } from "node:path";
import { ClusterError, type Joined, type Launch, type NodeContext, type NodeName } from "../../cluster/index.js";
import type { CatalogueEntry, Release } from "../common/entry.js";
import { findJava, leanJavaOptions } from "../common/java.js";
import { objectsThreshold } from "../common/objects.js";
import { programOf } from "../common/releases.js";
import { settingsOf, type Switches } from "../common/switches.js";
import { electionRelay } from "./election-relay.js";
import type { ZooKeeperSettings } from "./index.js";
import { jarsBeside } from "./jars.js";
import { hostsFileOf, namedAddressesOf, namesRelay } from "./named-peers.js";
import { longestSessionMs } from "./raw-session.js";

/** ZooKeeper's basic unit of time, in which its configuration gives the next two limits. */
const tickMs = 250;
/** A leader and a follower end their connection after this much silence. */
export const syncLimitMs = 1_500;
/** A follower has this long to join a new leader. */
const initLimitMs = 3_000;

/** A release that does not know one of these settings ignores it. */
export const switches: Switches = {
  "compressed-snapshots": ["snapshot.compression.method=gz"],
  "batched-commits": [
    "flushDelay=5",
    "maxBatchSize=8",
    "commitProcessor.maxCommitBatchSize=4",
    "commitProcessor.maxReadBatchSize=2",
  ],
  "background-sending": ["learner.asyncSending=true", "learner.closeSocketAsync=true", "leader.closeSocketAsync=true"],
};

const javaOptions = [
  ...leanJavaOptions,
  "-Dzookeeper.jmx.log4j.disable=true",
  // The workload `lifecycle` and the model of a tree need TTL nodes. By default, the leader looks for expired ones only once a minute.
  "-Dzookeeper.extendedTypesEnabled=true",
  "-Dznode.container.checkIntervalMs=500",
  // This class is silenced, because it logs each status request, and a stack trace for each refused client.
  "-Dorg.slf4j.simpleLogger.log.org.apache.zookeeper.server.NIOServerCnxn=error",
];

export function launch(
  entry: Pick<CatalogueEntry, "server">,
  release: Release,
  settings: ZooKeeperSettings,
  context: NodeContext,
): Launch {
  const { node, nodes, dataDirectory } = context;
  const { path, runtime } = findJava();
  const jars = release.path === null ? [] : jarsBeside(release.path);
  // Java skips absent entries, so one class path serves this machine and the official image.
  const classPath = [...jars, `/apache-zookeeper-${release.version}-bin/lib/*`, "/conf"];
  const program = programOf(entry, release, { command: ["java"], path, needs: [...runtime, ...jars] });

  if (context.joined !== undefined && (release.path === null || process.platform !== "linux"))
    throw new ClusterError(
      "Minos can change ZooKeeper's members only on Linux, and only if ZooKeeper is installed on this machine",
      `on Linux, run: minos systems zookeeper --install ${release.version}`,
    );

  const peers = context.joined === undefined ? fixedPeers(context) : changingPeers(context, context.joined);
  const content = `${[...peers.lines, ...configurationOf(context, settings)].join("\n")}\n`;
  return {
    // A run that changes members needs a relay beside the server. The official image cannot run that relay, so this
    // machine's files are used instead.
    program: context.joined !== undefined && program.kind === "image" ? (program.otherwise ?? program) : program,
    args: [
      ...javaOptions,
      ...peers.javaOptions,
      "-cp",
      classPath.join(":"),
      "org.apache.zookeeper.server.quorum.QuorumPeerMain",
      join(dataDirectory, peers.configuration.path),
    ],
    companions: peers.companions,
    environment: {},
    files: [
      { path: "myid", content: `${nodes.indexOf(node) + 1}\n` },
      { ...peers.configuration, content },
      ...peers.files,
    ],
  };
}

/** How a server finds the others. */
interface Peers extends Required<Pick<Launch, "companions" | "files">> {
  /** The main configuration file. */
  readonly configuration: Omit<Launch["files"][number], "content">;
  /** The lines of that file that concern the peers. */
  readonly lines: readonly string[];
  readonly javaOptions: readonly string[];
}

function fixedPeers({ node, nodes, listen, listenOn, addressOf }: NodeContext): Peers {
  const outer = listenOn("election");
  // election-relay.ts explains the relay. A server in a container needs none: it listens on the wildcard address, and
  // its peers do not call back there.
  const needsRelay = outer.host !== "0.0.0.0";
  const election = needsRelay ? listenOn("behindRelay") : outer;
  const addressesOf = (server: NodeName): string =>
    server === node
      ? `${listen.peer.host}:${listen.peer.port}:${election.port}`
      : `${addressOf(server).host}:${addressOf(server).port}:${addressOf(server, "election").port}`;
  return {
    configuration: { path: "zoo.cfg" },
    lines: nodes.map((server, index) => `server.${index + 1}=${addressesOf(server)}`),
    javaOptions: [],
    companions: needsRelay ? [electionRelay(outer, election)] : [],
    files: [],
  };
}

function changingPeers(context: NodeContext, { times, members }: Joined): Peers {
  return {
    // The server rewrites this file when members change, so Minos writes it only once. A server that joins again after
    // its removal needs the present members, so it gets a file with a new name.
    configuration: { path: times === 0 ? "zoo.cfg" : `zoo-${times}.cfg`, once: true },
    lines: [
      ...members.map((member) => `server.${context.nodes.indexOf(member) + 1}=${namedAddressesOf(member)}`),
      "reconfigEnabled=true",
      // Otherwise only a superuser may change the members.
      "skipACL=yes",
    ],
    javaOptions: [`-Djdk.net.hosts.file=${join(context.dataDirectory, "hosts")}`],
    companions: [namesRelay(context)],
    files: [{ path: "hosts", content: hostsFileOf(context) }],
  };
}

function configurationOf(context: NodeContext, { forceSync }: ZooKeeperSettings): readonly string[] {
  const { listen, dataDirectory, speed } = context;
  const shortTickMs = Math.ceil(tickMs / speed);
  const { [objectsThreshold]: _ofClients, ...thresholds } = context.thresholds;
  return [
    "standaloneEnabled=false",
    `clientPortAddress=${listen.client.host}`,
    `clientPort=${listen.client.port}`,
    // The limit of connections per client address is switched off, because all clients come from one address.
    "maxClientCnxns=0",
    `maxSessionTimeout=${longestSessionMs}`,
    `dataDir=${dataDirectory}`,
    `forceSync=${forceSync}`,
    ...settingsOf(thresholds, switches, (name, value) => `${name}=${value}`),
    // In KiB. By default, each start reserves a log of 64 MiB.
    "preAllocSize=1024",
    `tickTime=${shortTickMs}`,
    `syncLimit=${syncLimitMs / tickMs}`,
    // To join a leader is work for the disk and the processor, so no speed shortens that limit.
    `initLimit=${Math.ceil(initLimitMs / shortTickMs)}`,
    // By default, a server that was cut off waits up to a minute before it votes again.
    `fastleader.maxNotificationInterval=${Math.ceil(1_000 / speed)}`,
    "admin.enableServer=false",
    "metricsProvider.className=org.apache.zookeeper.metrics.impl.NullMetricsProvider",
  ];
}
