// What a rolling upgrade needs of a system and of a cluster (docs/systems.md#test-a-rolling-upgrade). An upgrade has one step for each later
// version. In a step, faults stop one node after the other and start it in the new version, on its old disk. When all
// nodes run that version and the system has completed the step, the next one may begin.
import type { Checker } from "../../checker/index.js";
import { messageOf, UsageError } from "../../common/index.js";
import type { Address, NodeName } from "../names.js";
import type { System } from "../system.js";

/** Compares versions by their numbers, so that 3.9 is older than 3.10. */
export const isOlder = (version: string, than: string): boolean =>
  version.localeCompare(than, "en", { numeric: true }) < 0;

/** A later version of a system. The clients, ports and timing stay those of the first version. */
export interface UpgradeStep extends Pick<System, "launch"> {
  /** The version as `runningVersion` names it. The plan keeps this text, so `upgradeTo` must accept it too. */
  readonly version: string;
  /** Why the system may not support this step. The verdict shows it. */
  readonly warning?: string | undefined;
}

/** The part of `System` for `--upgrade-to`. An upgrade needs the first two methods. */
export interface Upgradable {
  /** Finds the version that the user asks for. Throws if there is none, or if it may not follow `from`. */
  upgradeTo?(wanted: string, from: string): UpgradeStep | Promise<UpgradeStep>;
  /** Asks a running node for its version. */
  runningVersion?(admin: Address, signal: AbortSignal): Promise<string>;
  /**
   * Once all nodes run a new version, Minos calls this for each node until it returns true. The method may raise the
   * version of the cluster's protocol, or wait for that. Only then may the next step begin.
   */
  completeUpgrade?(admin: Address, signal: AbortSignal): Promise<boolean>;
}

/** The part of a cluster that gives its nodes other versions. */
export interface Versions {
  /** Makes the run unknown unless each node has taken each step. Undefined in a run without an upgrade. */
  readonly checker: Checker | undefined;
  /** Why the node may not get this version now; null if it may. */
  whyNotNext(node: NodeName, version: string): string | null;
  /** Starts a stopped node in a version of the plan, on its old disk. Later restarts keep that version. */
  replace(node: NodeName, version: string): Promise<void>;
  /** The version that runs now. Rejects if the node does not say. */
  observe(node: NodeName): Promise<string>;
  /** Completes the step, if all nodes run its version. Returns false if the system needs more time. */
  complete(): Promise<boolean>;
}

/** Up to 16 versions or images, with commas between them. */
export const versionsPattern = /^\w[\w.+:/@-]{0,255}(?:,\w[\w.+:/@-]{0,255}){0,15}$/;

/** The steps of a plan's `upgrade_to`. Rejects with UsageError. */
export async function upgradeStepsOf(system: System, wanted: string | undefined): Promise<readonly UpgradeStep[]> {
  const steps: UpgradeStep[] = [];
  for (const target of wanted?.split(",") ?? []) {
    try {
      if (system.upgradeTo === undefined)
        throw new Error(`${system.name} cannot be upgraded, because its module has no function upgradeTo`);
      const from = steps.at(-1)?.version ?? system.version;
      const step = await system.upgradeTo(target, from);

      // No compiler checks a description in JavaScript, so the step is validated here.
      const { version, launch } = Object(step) as Partial<UpgradeStep>;
      if (typeof version !== "string" || !versionsPattern.test(version) || typeof launch !== "function")
        throw new Error("upgradeTo must return { version, launch }, where the version is one word");
      if (version === from) throw new Error(`the nodes already run version ${version}`);
      if (steps.some((earlier) => earlier.version === version))
        throw new Error(`two steps of the upgrade lead to version ${version}; name each version only once`);

      steps.push(step);
    } catch (error) {
      const hint = error instanceof UsageError ? error.hint : null;
      throw new UsageError(
        `--upgrade-to ${target}: ${messageOf(error)}`,
        hint ?? "see docs/systems.md#test-a-rolling-upgrade",
      );
    }
  }
  return steps;
}
