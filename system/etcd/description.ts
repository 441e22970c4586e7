// How Minos starts etcd, and what it may expect of it.
import type { DocumentedWeakness, LibraryFlaw, NodeContext, SystemDescription } from "../../cluster/index.js";
import { etcdLogTooLarge, lossClasses, defaultFields, type CatalogueEntry, type Release } from "../common/entry.js";
import { goVariables } from "../common/go-runtime.js";
import { programOf } from "../common/releases.js";
import { leanClient } from "./client.js";
import type { EtcdSettings } from "./index.js";
import { lifecycleFunctions } from "./lifecycle.js";
import { memberArgs } from "./member.js";
import { nativeFunctions } from "./native.js";
import { membership } from "./membership.js";
import { abandonLearner } from "./abandoned-learner.js";
import { adminActions } from "./admin-actions.js";
import { digest, verificationVariables } from "./self-checks.js";
import { statusReader } from "./status.js";
import {
  catchUpVariables,
  isBefore36,
  progressRequestsThreshold,
  progressVariables,
  snapshotLines,
  thresholdArgs,
  thresholdsOf,
  watchThresholds,
} from "./thresholds.js";
import { upgrades } from "./upgrades.js";
import { etcdModels } from "./objects/index.js";
import { withObjectModels } from "../../extensions/model-based/index.js";
import { watchFunctions } from "../../extensions/streams/index.js";

/** The default of etcd. */
const electionTimeoutMs = 1_000;

export async function describeEtcd(
  entry: CatalogueEntry,
  release: Release,
  settings: EtcdSettings,
): Promise<SystemDescription> {
  const clientOf: typeof leanClient =
    settings.client === "etcd3" ? (await import("./etcd3-client.js")).etcd3Client : leanClient;
  const program = programOf(entry, release, { command: ["/usr/local/bin/etcd"] });
  const description: SystemDescription = {
    ...defaultFields(entry, release),
    unsupportedFaults: { "disk-full": etcdLogTooLarge },
    functions: [
      "get",
      "put",
      "cas",
      "delete",
      ...watchFunctions,
      ...(settings.client === "lean" ? [...nativeFunctions, ...Object.keys(lifecycleFunctions)] : []),
    ],
    ports: { client: 2379, peer: 2380, admin: 2381 },
    timing: {
      electionTimeoutMs,
      bootTimeoutMs: 30_000,
      // A leader that is told to stop tries for up to 7 s to hand over, and as long again to end open requests.
      stopTimeoutMs: 30_000,
      loadAfterReturnMs: 3_000,
      statusEveryMs: 300,
    },
    defaults: {
      rate_per_s: 500,
      concurrency: 24,
      // The load is spread over many keys. A read that overlaps many writes of its key may return any of their values.
      // With few keys most reads would overlap many writes, and a stale read would mostly go unnoticed.
      keys: 32,
      time_limit_ms: 55_000,
      operation_timeout_ms: 1_000,
      recovery_bound_ms: 20_000,
    },
    documentedWeaknesses: [
      ...(settings.reads === "serializable" ? [staleReads] : []),
      ...(settings.fsync === "off" ? [lostData] : []),
    ],
    libraryFlaws: settings.client === "etcd3" ? [skippedEvents] : [],
    dataFiles: ["etcd/member/wal/*.wal", "etcd/member/snap/db", "etcd/member/snap/*.snap"],
    damagePromise: {
      message: "etcd detects a corrupt member by checks that flags turn on. Minos sets none of these flags.",
      source: "https://etcd.io/docs/v3.5/op-guide/data_corruption/",
    },
    crashPatterns: [/^(?:panic|fatal error):/, /"level":"(?:panic|fatal)"/],
    electsLeaders: true,
    // Raft and its reads do not depend on the time of day, so any offset is allowed. etcd's leases have no margin for a
    // clock that runs slow or fast, so no `drift` is allowed.
    clockTolerance: { offsetMs: Infinity },
    // etcd gets a faster clock, although flags could shorten its elections. Its other timers have no flags, such as the
    // 500 ms after which a member repeats a request for a read index, and would then hardly ever fire before an election.
    maxSpeed: 4,
    claimsDurability: settings.fsync === "on",
    // Many releases before 3.6 have published bugs that such a learner shows at once, and that would hide all others.
    adminActions: isBefore36(release.version) ? adminActions : { ...adminActions, "abandon-learner": abandonLearner },
    membership,
    thresholds: thresholdsOf(release.version),
    watchThresholds,
    snapshotLines,
    ...upgrades,
    launch: (context) => ({
      program,
      args: argsOf(context, release, settings),
      environment: {
        ...progressVariables(release.version, context),
        ...catchUpVariables(release.version, context),
        ...verificationVariables(context),
        ...goVariables(context.thresholds),
      },
    }),
    status: statusReader(),
    digest,
    connect: async (address, _signal, _servers, thresholds = {}) =>
      clientOf(address, settings, thresholds[progressRequestsThreshold] === 1),
  };
  return withObjectModels(description, (run) => etcdModels(run, settings));
}

function argsOf(context: NodeContext, { version }: Release, { fsync }: EtcdSettings): readonly string[] {
  return [
    ...memberArgs(context, { peer: "peer", clients: ["client", "admin"] }),
    ...thresholdArgs(version, context),
    ...(fsync === "off" ? ["--unsafe-no-fsync"] : []),
  ];
}

const staleReads: DocumentedWeakness = {
  classes: ["stale read"],
  message: "A serializable read does not ask a majority, so it may return old data.",
  source: "https://etcd.io/docs/v3.5/learning/api_guarantees/",
};

const lostData: DocumentedWeakness = {
  classes: [...lossClasses, "replica divergence"],
  afterFaults: ["power-cut"],
  message: "With --unsafe-no-fsync, etcd does not wait for its disk and can lose data.",
  source: "https://etcd.io/docs/v3.5/op-guide/configuration/",
};

const skippedEvents: LibraryFlaw = {
  functions: ["watch"],
  advice:
    "A watcher of etcd3 1.1.2 can skip events when it reconnects. To see whether the library is the cause, run again with --set client=lean, which does not use it.",
};
