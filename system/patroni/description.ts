// What Minos may expect of PostgreSQL under Patroni, and how it observes the nodes.
import { withLimit } from "../../common/index.js";
import {
  textOf,
  ClusterError,
  type Address,
  type DocumentedWeakness,
  type NodeName,
  type SystemDescription,
} from "../../cluster/index.js";
import {
  failoverFaults,
  etcdLogTooLarge,
  lostTransactionClasses,
  defaultFields,
  type CatalogueEntry,
  type Release,
} from "../common/entry.js";
import { installedReleases } from "../common/releases.js";
import { retry } from "../common/retry.js";
import { sqlRequester, createTable, sqlClient, sqlDigest, sqlFunctions, type Ask } from "../common/sql.js";
import { entry as etcd } from "../etcd/index.js";
import { dialectOf, driver } from "../postgresql/client.js";
import { entry as postgresql } from "../postgresql/index.js";
import { allowedAnomalies, promisedLevels } from "../postgresql/isolation.js";
import { checkpointLine, maintenance, thresholds } from "../postgresql/admin-actions.js";
import { crashPatterns } from "../postgresql/server.js";
import type { PatroniSettings } from "./index.js";
import { launch, leaseS } from "./launch.js";
import { switchover } from "./switchover.js";

const bootTimeoutMs = 120_000;

/**
 * Asks whether a server is a standby, and from which address it streams the log. Minos does not use Patroni's own API
 * for the status, because that calls a standby healthy even if it cannot follow the primary.
 */
const roleAndSource = `SELECT pg_is_in_recovery(),
  (SELECT sender_host || ':' || sender_port FROM pg_stat_wal_receiver WHERE status = 'streaming')`;
/** Asks how far a standby has replayed the log, or how far a primary has written it. */
const walPosition = "SELECT CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_lsn() END";

export async function describePatroni(
  entry: CatalogueEntry,
  release: Release,
  settings: PatroniSettings,
): Promise<SystemDescription> {
  const { isolation, standby } = settings;
  const programs = {
    patroni: release.path ?? entry.server.file,
    postgres: await installedPathOf(postgresql),
    etcd: await installedPathOf(etcd),
  };
  const ask = sqlRequester(driver);
  // A standby names its primary only by address, so `launch` records the address of each node here.
  const nodesByAddress = new Map<unknown, NodeName>();

  return {
    ...defaultFields(entry, release),
    unsupportedFaults: { "disk-full": etcdLogTooLarge },
    confined: "never-root",
    functions: sqlFunctions,
    ports: { client: 5432, peer: 5432, admin: 5432, api: 8008, etcdPeer: 2380, etcdClient: 2379 },
    timing: {
      electionTimeoutMs: leaseS * 1_000,
      bootTimeoutMs,
      stopTimeoutMs: 60_000,
      statusEveryMs: 400,
      leaseMs: leaseS * 1_000,
    },
    defaults: {
      workload: "list-append",
      consistency: promisedLevels[isolation],
      rate_per_s: 100,
      time_limit_ms: 90_000,
      operation_timeout_ms: 2_000,
      recovery_bound_ms: 90_000,
    },
    documentedWeaknesses: [...allowedAnomalies[isolation], ...(standby === "asynchronous" ? [lostCommits(entry)] : [])],
    damagePromise: {
      message:
        "PostgreSQL has a checksum for each record of its log. Those of data pages are optional, and files such as pg_xact have none.",
      source: "https://www.postgresql.org/docs/16/wal-reliability.html",
    },
    crashPatterns,
    electsLeaders: true,
    claimsDurability: standby === "synchronous",
    onlyLeaderServes: true,
    adminActions: { ...maintenance(ask, "leader"), switchover: switchover(ask) },
    thresholds,
    snapshotLines: { taken: checkpointLine, received: /replica has been created using basebackup/ },
    refuses: (nodes, replication) =>
      nodes >= 3 && nodes === replication ? null : "Patroni's etcd needs one group of at least three nodes",
    launch(context) {
      nodesByAddress.set(textOf(context.addressOf(context.node)), context.node);
      return launch(programs, settings, context);
    },
    setUp: (clients, signal) =>
      withLimit(signal, bootTimeoutMs, (limited) =>
        retry("Patroni did not get ready", limited, () =>
          createAtPrimary(ask, [...clients.values()], settings, limited),
        ),
      ),
    async status(admin, signal, { node }) {
      const [[isStandby, source] = []] = await ask(admin, roleAndSource, signal);
      return { leader: isStandby === false ? node : (nodesByAddress.get(source) ?? null) };
    },
    digest: sqlDigest(ask, walPosition),
    connect: async (address) => sqlClient(dialectOf(isolation, [...entry.errors, ...postgresql.errors]), address),
  };
}

async function installedPathOf(dependency: CatalogueEntry): Promise<string> {
  const path = (await installedReleases(dependency))[0]?.path ?? null;
  if (path === null)
    throw new ClusterError(
      `Patroni needs ${dependency.name}`,
      `minos systems ${dependency.name} says how to install it`,
    );
  return path;
}

/**
 * Creates the table once the primary streams to all other nodes. Rejects unless all nodes have it; the caller retries.
 */
async function createAtPrimary(
  ask: Ask,
  addresses: readonly Address[],
  { standby }: PatroniSettings,
  signal: AbortSignal,
): Promise<void> {
  for (const address of addresses) {
    const standbys = await ask(address, "SELECT sync_state FROM pg_stat_replication WHERE state = 'streaming'", signal);
    // Until Patroni has named its first synchronous standby, a commit waits for no standby, and could be lost.
    const isSafeToWrite = standby === "asynchronous" || standbys.some(([state]) => state === "sync");
    if (isSafeToWrite && standbys.length === addresses.length - 1) await ask(address, createTable, signal);
  }
  for (const address of addresses) await ask(address, "SELECT 1 FROM items", signal);
}

const lostCommits = ({ claim }: CatalogueEntry): DocumentedWeakness => ({
  classes: lostTransactionClasses,
  afterFaults: failoverFaults,
  message: "In asynchronous mode, a failover loses the transactions that the new primary has not received.",
  source: claim.source,
});
