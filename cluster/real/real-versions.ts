// Knows which version each real node is to run, and which versions it was seen to run.
import type { Checker } from "../../checker/index.js";
import { messageOf, allOrFirstError, unlessAborted, withLimit, UsageError } from "../../common/index.js";
import { made, SystemFailed, type Cluster, type ClusterEvent, type ClusterOptions } from "../cluster.js";
import type { NodeName } from "../names.js";
import { upgradeStepsOf, type UpgradeStep, type Versions } from "../upgrades/contract.js";
import { resultOfUpgrade } from "../upgrades/result.js";

const answerWithinMs = 5_000;

const limited = <T>(ask: (signal: AbortSignal) => Promise<T>): Promise<T> =>
  withLimit(new AbortController().signal, answerWithinMs, (signal) => unlessAborted(signal, ask(signal)));

export class RealVersions implements Versions {
  readonly checker: Checker | undefined;
  steps: readonly UpgradeStep[] = [];
  readonly #given = new Map<NodeName, UpgradeStep>();
  readonly #seen = new Map<NodeName, readonly string[]>();
  /** How many of the steps are complete. */
  #completed = 0;

  constructor(
    protected readonly cluster: Pick<Cluster, "nodes" | "adminAddress" | "processes">,
    protected readonly options: Pick<ClusterOptions, "system" | "plan">,
    private readonly emit: (event: ClusterEvent) => void,
  ) {
    const check = () =>
      resultOfUpgrade({ steps: this.steps, completed: this.#completed, given: this.#given, seen: this.#seen });
    if (options.plan?.upgrade_to !== undefined) this.checker = { name: "upgrade", check };
  }

  /** Call it before the nodes start. Rejects with UsageError. */
  async open(): Promise<void> {
    this.steps = await upgradeStepsOf(this.options.system, this.options.plan?.upgrade_to);
  }

  /** Reads the first versions. A node that names the new one already could confirm no upgrade. */
  async booted(): Promise<void> {
    const [first] = this.steps;
    if (first === undefined) return;
    for (const node of this.cluster.nodes) {
      const version = await this.observe(node).catch((error: unknown) => {
        throw new SystemFailed(`${node} does not say which version it runs: ${messageOf(error)}`);
      });
      if (version === first.version)
        throw new UsageError(`--upgrade-to: ${node} runs ${version} already`, "start the nodes in another version");
    }
  }

  /** Reads the last versions, because a later restart may have brought an old one back. */
  async close(): Promise<void> {
    await Promise.allSettled([...this.#given.keys()].map((node) => this.observe(node)));
  }

  /** Undefined while the node has its first version. */
  stepOf(node: NodeName): UpgradeStep | undefined {
    return this.#given.get(node);
  }

  whyNotNext(node: NodeName, version: string): string | null {
    const due = this.steps[this.#completed]?.version;
    if (this.stepOf(node)?.version === version) return `${node} has ${version} already`;
    if (due === undefined) return "all steps of the upgrade are complete";
    return due === version ? null : `the step to ${due} is not complete`;
  }

  async replace(node: NodeName, version: string): Promise<void> {
    const step = this.steps.find((one) => one.version === version);
    this.#given.set(node, made(step, `the version ${version}`));
    try {
      await this.start(node, version);
    } catch (error) {
      // The system is not to blame for a node that Minos has left down.
      this.emit({ type: "error", detail: `${node} was not started in ${version}: ${messageOf(error)}`, endsRun: true });
      throw error;
    }
  }

  async observe(node: NodeName): Promise<string> {
    const version = await limited((signal) => this.read(node, signal));
    const seen = this.#seen.get(node) ?? [];
    if (seen.at(-1) !== version) this.#seen.set(node, [...seen, version]);
    return version;
  }

  async complete(): Promise<boolean> {
    const { nodes } = this.cluster;
    const { system } = this.options;
    const at = this.#completed;
    if (nodes.some((node) => this.#seen.get(node)?.at(-1) !== this.steps[at]?.version)) return true;
    const isDone = (node: NodeName) =>
      limited(async (signal) =>
        system.completeUpgrade === undefined ? true : system.completeUpgrade(this.cluster.adminAddress(node), signal),
      );
    if (!(await allOrFirstError(nodes.map(isDone))).every(Boolean)) return false;
    this.#completed = at + 1;
    return true;
  }

  /** The node asks for its launch, which is that of its step. */
  protected start(node: NodeName, _version: string): Promise<void> {
    return this.cluster.processes.start(node);
  }

  protected async read(node: NodeName, signal: AbortSignal): Promise<string> {
    const version = await this.options.system.runningVersion?.(this.cluster.adminAddress(node), signal);
    if (typeof version !== "string") throw new Error(`runningVersion returned ${JSON.stringify(version)}, not a text`);
    return version;
  }
}
