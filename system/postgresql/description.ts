// How Minos starts one PostgreSQL server.
import { scriptText, withLimit } from "../../common/index.js";
import {
  type DocumentedWeakness,
  type LaunchDescription,
  type NodeContext,
  type SystemDescription,
} from "../../cluster/index.js";
import { lostTransactionClasses, defaultFields, type CatalogueEntry, type Release } from "../common/entry.js";
import { sqlRequester, createTable, sqlClient, sqlFunctions } from "../common/sql.js";
import { shellScript } from "../common/shell-script.js";
import { dialectOf, driver, superuser } from "./client.js";
import type { PostgresqlSettings } from "./index.js";
import { allowedAnomalies, promisedLevels } from "./isolation.js";
import { checkpointLine, maintenance, thresholdParameters, thresholds } from "./admin-actions.js";
import { crashPatterns, initdbOptions, installationOf, parameters } from "./server.js";

const bootTimeoutMs = 90_000;

export function describePostgresql(
  entry: CatalogueEntry,
  release: Release,
  settings: PostgresqlSettings,
): SystemDescription {
  const { isolation, synchronous_commit } = settings;
  const ask = sqlRequester(driver);
  return {
    ...defaultFields(entry, release),
    confined: "never-root",
    functions: sqlFunctions,
    peerAddressing: "per-observer",
    // A single server has no peers, so nothing listens on that port.
    ports: { client: 5432, admin: 5432, peer: 5433 },
    // After SIGTERM, the server would wait until all clients have left.
    stopSignal: "SIGINT",
    timing: { electionTimeoutMs: 1_000, bootTimeoutMs, loadAfterReturnMs: 2_000, statusEveryMs: 400 },
    defaults: {
      nodes: 1,
      workload: "list-append",
      consistency: promisedLevels[isolation],
      nemesis: "none",
      keys: 4,
      concurrency: 8,
      rate_per_s: 200,
      time_limit_ms: 10_000,
      operation_timeout_ms: 2_000,
      recovery_bound_ms: 30_000,
    },
    documentedWeaknesses: [...allowedAnomalies[isolation], ...(synchronous_commit === "off" ? [lostCommits] : [])],
    unsupportedFaults: { "damage-file": "a single server has no minority" },
    crashPatterns,
    electsLeaders: false,
    claimsDurability: synchronous_commit === "on",
    adminActions: maintenance(ask, "any"),
    thresholds,
    snapshotLines: { taken: checkpointLine },
    refuses: (nodes) => (nodes === 1 ? null : "this is a single server; --system patroni has standbys"),
    launch: (context) => launch(release.path ?? entry.server.file, settings, context),
    async setUp(clients, signal) {
      for (const address of clients.values())
        await withLimit(signal, bootTimeoutMs, (limited) => ask(address, createTable, limited));
    },
    async status(admin, signal) {
      await ask(admin, "SELECT 1", signal);
      return { ready: true };
    },
    connect: async (address) => sqlClient(dialectOf(isolation, entry.errors), address),
  };
}

const flagsOf = (options: object): string[] => Object.entries(options).map(([name, value]) => `--${name}=${value}`);

function launch(server: string, { synchronous_commit }: PostgresqlSettings, context: NodeContext): LaunchDescription {
  const { listen, dataDirectory } = context;
  const { bin, needs } = installationOf(server);
  const { host, port } = listen.client;
  return {
    ...shellScript(
      scriptText("system/postgresql/scripts/start.sh"),
      flagsOf({ ...parameters, ...thresholdParameters(context), synchronous_commit, listen_addresses: host, port }),
      needs,
    ),
    environment: {
      BIN: bin,
      PGDATA: `${dataDirectory}/postgresql`,
      PASSWORD: superuser.password,
      // With checksums, a page that a crash has left torn gives an error when it is read, and not wrong rows by chance.
      INITDB_OPTIONS: [...flagsOf({ username: superuser.username, ...initdbOptions }), "--data-checksums"].join(" "),
      AUTH_METHOD: initdbOptions.auth,
      LANG: "C",
      TZ: "UTC",
    },
  };
}

const lostCommits: DocumentedWeakness = {
  classes: lostTransactionClasses,
  afterFaults: ["kill", "power-cut"],
  message: "With synchronous_commit=off, a crash loses the latest transactions.",
  source: "https://www.postgresql.org/docs/15/wal-async-commit.html",
};
