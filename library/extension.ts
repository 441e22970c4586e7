// The entry `minos-suite/extension`: the type of an extension, the function that installs one, and the folders of the base
// on which it builds. The extensions that come with Minos import the same index.ts files one by one, so that a bundle
// gets only what it needs.
import "../extensions/install.js";
import * as shipped from "../extensions/list.js";
import type { CampaignSelfTest } from "../campaign/index.js";
import type { CliExtension } from "../cli/index.js";
import type { ClusterExtension } from "../cluster/index.js";
import { addExtensions, installedExtensions, UsageError, type NamedExtension } from "../common/index.js";
import type { NemesisExtension } from "../nemesis/index.js";
import type { PlanExtension } from "../plan/index.js";
import type { RunExtension } from "../run/index.js";
import type { WorkloadsExtension } from "../workloads/index.js";
import type { CheckerExtension } from "../checker/index.js";
import type { HistoryExtension } from "../history/index.js";
import type { ReportsExtension } from "../reports/index.js";
import type { JudgeExtension } from "../run/index.js";

// Each of these folders is one namespace, as in `history.defineEvent` and `run.Observer`. A user's module is loaded after
// Minos has chosen its command, its system and its backend, so the folders that serve only those choices are left out.
export * as checker from "../checker/index.js";
export * as cluster from "../cluster/index.js";
export * as common from "../common/index.js";
export * as history from "../history/index.js";
export * as nemesis from "../nemesis/index.js";
export * as reports from "../reports/index.js";
export * as run from "../run/index.js";
export * as workloads from "../workloads/index.js";

/**
 * A feature of Minos. Each member is optional, and adds rows to a table of the base. The folder that reads a member
 * declares and explains it, in its `extension.ts`.
 */
export interface Extension
  extends
    NamedExtension,
    HistoryExtension,
    CheckerExtension,
    ClusterExtension,
    WorkloadsExtension,
    NemesisExtension,
    ReportsExtension,
    JudgeExtension,
    RunExtension,
    PlanExtension,
    CliExtension {
  /** The names of the other extensions whose code this one imports. */
  readonly needs?: readonly string[];
  /** Falsifies answers, to show that a test can fail. Both `run/` and `campaign/` read it, in their `self-test.ts`. */
  readonly selfTest?: CampaignSelfTest;
}

/**
 * Adds an extension of your own to every later run, check and report of this process. Call it when your module loads.
 * Throws UsageError if an extension of Minos has that name, or if one that it `needs` is not installed.
 *
 * @example
 * ```ts
 * import { install } from "minos-suite/extension";
 *
 * install({ name: "snapshots", events: [position], causes: [noPosition], observe, panels: [panel] });
 * ```
 */
export function install(extension: Extension): void {
  const { name, needs = [] } = extension;
  if (typeof name !== "string" || name === "")
    throw new UsageError(
      "install(): the extension has no name",
      "give it a `name`, under which histories will list it",
    );
  if (Object.values<NamedExtension>(shipped).some((other) => other.name === name))
    throw new UsageError(`install(): Minos has an extension named "${name}" already`, "choose another name for yours");

  const missing = needs.find((needed) => !installedExtensions().some((other) => other.name === needed));
  if (missing !== undefined)
    throw new UsageError(`install(): the extension "${name}" needs "${missing}"`, `install "${missing}" first`);

  addExtensions([extension]);
}
