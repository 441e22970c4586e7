// The command line and the files of one server.
import { realpathSync } from "node:fs";
import { join } from "node:path";
import { findProgram, type Address, type Launch, type NodeContext, type NodeName } from "../../cluster/index.js";
import type { CatalogueEntry, Release } from "../common/entry.js";
import { programOf } from "../common/releases.js";
import { electionRelay } from "./election-relay.js";
import type { ZooKeeperSettings } from "./index.js";
import { jarsBeside } from "./jars.js";
import { sessionTimeoutMs } from "./session.js";

const tickMs = 250;
/** A leader and a follower give each other up after this much silence. */
export const syncLimitMs = 1_500;
/** A follower has this long to join a new leader. */
const initLimitMs = 3_000;

const javaOptions = [
  // These save processor time, above all at each start.
  "-XX:TieredStopAtLevel=1",
  "-XX:+UseSerialGC",
  "-Xms48m",
  "-Xmx256m",
  "-Dzookeeper.jmx.log4j.disable=true",
  // This class logs each status request, and a stack trace for each refused client.
  "-Dorg.slf4j.simpleLogger.log.org.apache.zookeeper.server.NIOServerCnxn=error",
  "-Dorg.slf4j.simpleLogger.showThreadName=false",
  "-Dorg.slf4j.simpleLogger.showShortLogName=true",
  // Otherwise each killed server leaves a file in /tmp.
  "-XX:-UsePerfData",
  "-Djava.net.preferIPv4Stack=true",
];

export function launch(
  entry: Pick<CatalogueEntry, "server">,
  release: Release,
  settings: ZooKeeperSettings,
  context: NodeContext,
): Launch {
  const { node, nodes, dataDirectory } = context;
  const java = findProgram("java");
  const path = java === null ? "java" : realpathSync(java);
  const runtime = ["lib", "conf"].map((folder) => join(path, "../..", folder));
  const jars = release.path === null ? [] : jarsBeside(release.path);
  // Java skips absent entries, so one class path serves this machine and the official image.
  const classPath = [...jars, `/apache-zookeeper-${release.version}-bin/lib/*`, "/conf"];
  const outer = context.listenOn("election");
  // In a container, a server listens on the wildcard, and its peers do not call back there.
  const needsRelay = outer.host !== "0.0.0.0";
  const election = needsRelay ? context.listenOn("behindRelay") : outer;
  return {
    program: programOf(entry, release, { command: ["java"], path, needs: [...runtime, ...jars] }),
    args: [
      ...javaOptions,
      "-cp",
      classPath.join(":"),
      "org.apache.zookeeper.server.quorum.QuorumPeerMain",
      join(dataDirectory, "zoo.cfg"),
    ],
    companions: needsRelay ? [electionRelay(outer, election)] : [],
    environment: {},
    files: [
      { path: "myid", content: `${nodes.indexOf(node) + 1}\n` },
      { path: "zoo.cfg", content: `${configurationOf(context, election, settings).join("\n")}\n` },
    ],
  };
}

function configurationOf(context: NodeContext, election: Address, { forceSync }: ZooKeeperSettings): readonly string[] {
  const { node, nodes, listen, dataDirectory } = context;
  const addressesOf = (one: NodeName): string =>
    one === node
      ? `${listen.peer.host}:${listen.peer.port}:${election.port}`
      : `${context.addressOf(one).host}:${context.addressOf(one).port}:${context.addressOf(one, "election").port}`;
  return [
    ...nodes.map((one, index) => `server.${index + 1}=${addressesOf(one)}`),
    "standaloneEnabled=false",
    `clientPortAddress=${listen.client.host}`,
    `clientPort=${listen.client.port}`,
    // All clients come from one address.
    "maxClientCnxns=0",
    `maxSessionTimeout=${sessionTimeoutMs}`,
    `dataDir=${dataDirectory}`,
    `forceSync=${forceSync}`,
    ...Object.entries(context.thresholds).map(([name, value]) => `${name}=${value}`),
    // In KiB. By default, each start reserves a log of 64 MiB.
    "preAllocSize=1024",
    `tickTime=${tickMs}`,
    `syncLimit=${syncLimitMs / tickMs}`,
    `initLimit=${initLimitMs / tickMs}`,
    // By default, a server that was cut off waits up to a minute before it votes again.
    "fastleader.maxNotificationInterval=1000",
    "admin.enableServer=false",
    "metricsProvider.className=org.apache.zookeeper.metrics.impl.NullMetricsProvider",
  ];
}
