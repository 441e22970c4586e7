// The entry `minos-suite/extension`: the type of an extension, the function that installs one, and the folders of the base
// on which it builds. The extensions that come with Minos import the same index.ts files one by one, so that a bundle
// gets only what it needs.
import "../extensions/install.js";
import type { CampaignSelfTest } from "../campaign/index.js";
import type { CliExtension } from "../cli/index.js";
import type { ClusterExtension } from "../cluster/index.js";
import {
  addOwnExtension,
  installedExtensions,
  orUsageError,
  ownExtensionNames,
  UsageError,
  type NamedExtension,
} from "../common/index.js";
import { allFamilies, builtInKinds, type NemesisExtension } from "../nemesis/index.js";
import type { PlanExtension } from "../plan/index.js";
import type { JudgeExtension, RunExtension } from "../run/index.js";
import { allWorkloads, type WorkloadsExtension } from "../workloads/index.js";
import { allCauses, type CheckerExtension } from "../checker/index.js";
import { declaredEvents, type HistoryExtension } from "../history/index.js";
import type { ReportsExtension } from "../reports/index.js";
import { checkedExtension } from "./check-extension.js";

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
 * A stored plan names your extension, and runs only where that is installed.
 *
 * Throws UsageError if the extension has an unknown member, or if one that it `needs` is not installed. It also throws if
 * its name is taken, or that of one of its events, causes, workloads, faults or families.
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

  const installedNames = installedExtensions().map((other) => other.name);
  if (ownExtensionNames().includes(name))
    throw new UsageError(
      `install(): you have installed an extension named "${name}" already`,
      "install each extension once, under a name of its own",
    );
  if (installedNames.includes(name))
    throw new UsageError(`install(): Minos has an extension named "${name}" already`, "choose another name for yours");

  const missing = needs.find((needed) => !installedNames.includes(needed));
  if (missing !== undefined)
    throw new UsageError(`install(): the extension "${name}" needs "${missing}"`, `install "${missing}" first`);

  addOwnExtension(checkedExtension(extension));

  // Each table refuses a name that is taken twice. That should happen now, and not in the middle of a run.
  for (const makeTable of [declaredEvents, allCauses, allWorkloads, builtInKinds, allFamilies])
    orUsageError<unknown>(`install(): the extension "${name}"`, makeTable);
}
