// Carries out rolling upgrades on real nodes.
//
// An upgrade (`--upgrade-to`) has one step for each new version. A fault stops a node and calls `replace`, which
// assigns the step to the node and starts it again. Minos does not trust that this worked: it asks the node which
// version it runs. A step is complete when all nodes have reported its version, and the system's `completeUpgrade` has
// agreed.
import type { Checker } from "../../checker/index.js";
import { messageOf, allOrFirstError, unlessAborted, withLimit, UsageError } from "../../common/index.js";
import { requireBooted, SystemFailed, type Cluster, type ClusterEvent, type ClusterOptions } from "../cluster.js";
import type { NodeName } from "../names.js";
import { upgradeStepsOf, type UpgradeStep, type Versions } from "../upgrades/contract.js";
import { resultOfUpgrade } from "../upgrades/result.js";

const answerWithinMs = 5_000;

const withTimeLimit = <T>(ask: (signal: AbortSignal) => Promise<T>): Promise<T> =>
  withLimit(new AbortController().signal, answerWithinMs, (signal) => unlessAborted(signal, ask(signal)));

export class RealVersions implements Versions {
  /** Judges after the run whether the upgrade took place. Undefined in a run without an upgrade. */
  readonly checker: Checker | undefined;
  steps: readonly UpgradeStep[] = [];
  /** The step that each upgraded node is meant to run. */
  readonly #assignedSteps = new Map<NodeName, UpgradeStep>();
  /** The versions that each node has reported, in order and without immediate repetitions. */
  readonly #observedVersions = new Map<NodeName, readonly string[]>();
  #completedSteps = 0;

  constructor(
    protected readonly cluster: Pick<Cluster, "nodes" | "adminAddress" | "processes">,
    protected readonly options: Pick<ClusterOptions, "system" | "plan">,
    private readonly emit: (event: ClusterEvent) => void,
  ) {
    const check = () =>
      resultOfUpgrade({
        steps: this.steps,
        completed: this.#completedSteps,
        given: this.#assignedSteps,
        seen: this.#observedVersions,
      });
    if (options.plan?.upgrade_to !== undefined) this.checker = { name: "upgrade", check };
  }

  /** Loads the steps of the upgrade. Call this before the nodes start. Rejects with UsageError. */
  async open(): Promise<void> {
    this.steps = await upgradeStepsOf(this.options.system, this.options.plan?.upgrade_to);
  }

  /**
   * Reads the versions after the boot. Rejects if a node already reports the version of the first step, because Minos
   * could then not tell whether its upgrade has worked.
   */
  async booted(): Promise<void> {
    const [first] = this.steps;
    if (first === undefined) return;

    for (const node of this.cluster.nodes) {
      const version = await this.observe(node).catch((error: unknown) => {
        throw new SystemFailed(`${node} does not say which version it runs: ${messageOf(error)}`);
      });
      if (version === first.version)
        throw new UsageError(
          `--upgrade-to: ${node} already runs version ${version}`,
          "start the nodes with an older version, or upgrade to another one",
        );
    }
  }

  /** Asks the upgraded nodes for their versions once more, because a restart may have brought an old version back. */
  async close(): Promise<void> {
    await Promise.allSettled([...this.#assignedSteps.keys()].map((node) => this.observe(node)));
  }

  /** The step that is assigned to the node. Undefined while it has its original version. */
  stepOf(node: NodeName): UpgradeStep | undefined {
    return this.#assignedSteps.get(node);
  }

  /** Says why the node cannot be upgraded to `version` now, or returns null if it can. */
  whyNotNext(node: NodeName, version: string): string | null {
    const dueVersion = this.steps[this.#completedSteps]?.version;
    if (this.stepOf(node)?.version === version) return `${node} has ${version} already`;
    if (dueVersion === undefined) return "all steps of the upgrade are complete";
    return dueVersion === version ? null : `the step to ${dueVersion} is not complete`;
  }

  async replace(node: NodeName, version: string): Promise<void> {
    const step = this.steps.find((candidate) => candidate.version === version);
    this.#assignedSteps.set(node, requireBooted(step, `the version ${version}`));

    try {
      await this.start(node, version);
    } catch (error) {
      // The system is not to blame for a node that Minos has left down.
      this.emit({ type: "error", detail: `${node} was not started in ${version}: ${messageOf(error)}`, endsRun: true });
      throw error;
    }
  }

  async observe(node: NodeName): Promise<string> {
    const version = await withTimeLimit((signal) => this.read(node, signal));
    const seen = this.#observedVersions.get(node) ?? [];
    if (seen.at(-1) !== version) this.#observedVersions.set(node, [...seen, version]);
    return version;
  }

  /**
   * Completes the current step, if all nodes have reported its version. Returns false only if the system has not agreed
   * yet, so that the caller should ask again. If some node still runs another version, there is nothing to wait for, so
   * this returns true without completing the step.
   */
  async complete(): Promise<boolean> {
    const { nodes } = this.cluster;
    const { system } = this.options;
    const stepIndex = this.#completedSteps;
    if (nodes.some((node) => this.#observedVersions.get(node)?.at(-1) !== this.steps[stepIndex]?.version)) return true;

    const isDone = (node: NodeName) =>
      withTimeLimit(async (signal) =>
        system.completeUpgrade === undefined ? true : system.completeUpgrade(this.cluster.adminAddress(node), signal),
      );
    const answers = await allOrFirstError(nodes.map(isDone));
    if (!answers.every(Boolean)) return false;

    this.#completedSteps = stepIndex + 1;
    return true;
  }

  /** Starts a node in its new version. A plain start is enough here, because each start looks up `stepOf`. */
  protected start(node: NodeName, _version: string): Promise<void> {
    return this.cluster.processes.start(node);
  }

  /** Asks a node which version it runs. */
  protected async read(node: NodeName, signal: AbortSignal): Promise<string> {
    const version = await this.options.system.runningVersion?.(this.cluster.adminAddress(node), signal);
    if (typeof version !== "string")
      throw new Error(`runningVersion returned ${JSON.stringify(version)}, but it must return a string`);
    return version;
  }
}
