// What Minos may expect of Galera, and how it observes the nodes.
import { withLimit } from "../../common/index.js";
import { type Address, type DocumentedWeakness, type SystemDescription } from "../../cluster/index.js";
import { defaultFields, type CatalogueEntry, type Release } from "../common/entry.js";
import { retry } from "../common/retry.js";
import { sqlRequester, sqlClient, sqlDigest, sqlFunctions } from "../common/sql.js";
import { dialect } from "./client.js";
import type { GaleraSettings } from "./index.js";
import { launch } from "./launch.js";

const bootTimeoutMs = 180_000;

export function describeGalera(entry: CatalogueEntry, release: Release, settings: GaleraSettings): SystemDescription {
  const { isolation } = settings;
  const ask = sqlRequester(dialect.driver);
  /** The node's state in Galera, such as "Joining", "Donor/Desynced" or "Synced". */
  const localStateAt = async (address: Address, signal: AbortSignal): Promise<string> => {
    const [row] = await ask(address, "SHOW STATUS LIKE 'wsrep_local_state_comment'", signal);
    return String(row?.[1]);
  };

  return {
    ...defaultFields(entry, release),
    confined: "never-root",
    functions: sqlFunctions,
    // A node that returns gets the missing transactions (IST) at the port `increment`, or all data (SST) at `snapshot`.
    ports: { client: 3306, admin: 3306, peer: 4567, increment: 4568, snapshot: 4444 },
    timing: {
      // Galera has no leader. Its counterpart of an election is that the nodes exclude a silent node, which takes 5 s.
      electionTimeoutMs: 6_000,
      bootTimeoutMs,
      stopTimeoutMs: 60_000,
      loadAfterReturnMs: 5_000,
      statusEveryMs: 400,
    },
    defaults: {
      workload: "list-append",
      consistency: isolation === "repeatable-read" ? "snapshot-isolation" : isolation,
      nemesis: "none",
      keys: 4,
      // Galera's claim is about transactions on different nodes, so each of the three nodes gets just one client.
      concurrency: 3,
      rate_per_s: 150,
      time_limit_ms: 10_000,
      operation_timeout_ms: 2_000,
      recovery_bound_ms: 90_000,
    },
    documentedWeaknesses: { serializable: [writeSkew], "repeatable-read": [], "read-committed": [readSkew] }[isolation],
    unsupportedFaults: {
      "disk-full": "Galera's files take 54 MB in a short run, and such a disk has 32 MB",
    },
    crashPatterns: [/ got signal \d+ ;/, /Inconsistency detected/],
    needsSurvivor: true,
    claimsDurability: false,
    electsLeaders: false,
    adminActions: {
      // All nodes rebuild the table, at the same point in the order of transactions.
      optimize: {
        on: "any",
        async perform({ admin, signal }) {
          // The fourth column of each row of the answer is a message.
          const messages = (await ask(admin, "OPTIMIZE TABLE items", signal)).map((row) => String(row[3]));
          if (messages.at(-1) !== "OK") throw new Error(messages.join("; "));
          return messages;
        },
      },
    },
    refuses: () =>
      process.platform === "linux" ? null : "Galera listens on 127.0.0.2, which only Linux has by default",
    launch: (context) => launch(release.path ?? entry.server.file, settings, context),
    setUp: (clients, signal) =>
      withLimit(signal, bootTimeoutMs, (limited) =>
        retry("Galera did not get ready", limited, async () => {
          for (const [node, address] of clients)
            if ((await localStateAt(address, limited)) !== "Synced") throw new Error(`${node} is not synced`);
        }),
      ),
    async status(admin, signal) {
      const phase = await localStateAt(admin, signal);
      return { ready: !phase.startsWith("Join"), phase };
    },
    digest: sqlDigest(ask, "SHOW STATUS LIKE 'wsrep_last_committed'"),
    connect: async (address) => sqlClient(dialect, address),
  };
}

const readSkew: DocumentedWeakness = {
  classes: ["wrong total"],
  message: "At READ COMMITTED, each read of a transaction sees a new snapshot.",
  source: "https://mariadb.com/kb/en/set-transaction/",
};

const writeSkew: DocumentedWeakness = {
  classes: ["G2-item"],
  message: "SERIALIZABLE holds only among the transactions of one node.",
  source: "https://galeracluster.com/library/documentation/isolation-levels.html",
};
