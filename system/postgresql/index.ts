// One PostgreSQL server in the catalogue.
import { namesIn } from "../../cluster/index.js";
import type { CatalogueEntry, Chosen, Settings } from "../common/entry.js";
import { printedVersion } from "../common/releases.js";
import { errors } from "./errors.js";
import { isolation, isolationPage } from "./isolation.js";

const settings = {
  isolation,
  synchronous_commit: { help: "off acknowledges a commit before it is in the log file", values: ["on", "off"] },
} as const satisfies Settings;

export type PostgresqlSettings = Chosen<typeof settings>;

const debianFolder = "/usr/lib/postgresql";

export const entry: CatalogueEntry<typeof settings> = {
  name: "postgresql",
  title: "PostgreSQL on one node",
  claim: {
    message:
      "SERIALIZABLE is serializable, REPEATABLE READ is snapshot isolation, and no level reads uncommitted data.",
    source: isolationPage,
  },
  settings,
  packages: ["pg"],
  errors,
  server: {
    file: "postgres",
    folders: namesIn(debianFolder).map((major) => `${debianFolder}/${major}/bin`),
    versionOf: printedVersion,
    debianPackages: ["postgresql"],
    pinnedVersion: "15.18",
  },
  describe: async (release, chosen) => (await import("./description.js")).describePostgresql(entry, release, chosen),
};
