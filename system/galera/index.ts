// MariaDB with Galera in the catalogue.
import type { CatalogueEntry, Chosen, Settings } from "../common/entry.js";
import { printedVersion } from "../common/releases.js";
import { errors } from "./errors.js";

const settings = {
  isolation: {
    help: "the level of each transaction; a run judges repeatable-read as snapshot isolation",
    values: ["repeatable-read", "serializable", "read-committed"],
  },
  innodb_snapshot_isolation: {
    help: "on refuses a write to a row that has changed since the transaction's snapshot",
    values: ["off", "on"],
  },
} as const satisfies Settings;

export type GaleraSettings = Chosen<typeof settings>;

export const entry: CatalogueEntry<typeof settings> = {
  name: "galera",
  title: "MariaDB with Galera",
  claim: {
    message: "Transactions on different nodes get snapshot isolation, so they lose no update.",
    source: "https://galeracluster.com/2015/09/support-for-mysql-transaction-isolation-levels-in-galera-cluster",
  },
  settings,
  packages: ["mariadb"],
  errors,
  server: {
    file: "mariadbd",
    versionOf: printedVersion,
    debianPackages: ["mariadb-server", "galera-4", "rsync", "socat"],
    pinnedVersion: "10.11.19",
  },
  describe: async (release, chosen) => (await import("./description.js")).describeGalera(entry, release, chosen),
};
