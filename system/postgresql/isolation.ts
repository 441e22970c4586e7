// What each isolation level of PostgreSQL promises, and what it allows.
import type { DocumentedWeakness } from "../../cluster/index.js";
import type { Setting } from "../common/entry.js";

export const isolation = {
  help: "the level of each transaction; a run is judged by what that level promises",
  values: ["serializable", "repeatable-read", "read-committed"],
} as const satisfies Setting;

export type Isolation = (typeof isolation.values)[number];

export const isolationPage = "https://www.postgresql.org/docs/15/transaction-iso.html";

/** The consistency model by which Minos judges each level. */
export const promisedLevels = {
  serializable: "serializable",
  "repeatable-read": "snapshot-isolation",
  "read-committed": "read-committed",
} as const satisfies Record<Isolation, string>;

/**
 * The anomalies that PostgreSQL's manual allows at each level. A run that is judged by a stronger model may find them.
 */
export const allowedAnomalies: Readonly<Record<Isolation, readonly DocumentedWeakness[]>> = {
  serializable: [],
  "repeatable-read": [
    {
      classes: ["G2-item"],
      message: "REPEATABLE READ is snapshot isolation, which allows write skew.",
      source: `${isolationPage}#XACT-REPEATABLE-READ`,
    },
  ],
  "read-committed": [
    {
      classes: ["lost update", "internal", "G-single", "G-nonadjacent", "G2-item", "wrong total"],
      message: "At READ COMMITTED, each statement of a transaction sees a new snapshot.",
      source: `${isolationPage}#XACT-READ-COMMITTED`,
    },
  ],
};
