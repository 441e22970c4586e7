// A swarm's changes of members. Unlike its other faults they take time, and may wait for a heal.
import { partOf, type NodeName } from "../../cluster/index.js";
import type { FaultStage, JsonValue } from "../../history/index.js";
import { builtInKinds, MemberChanges, wordsOf, type Fault, type FaultRecord } from "../../nemesis/index.js";
import type { SimulatedCluster, World } from "../../simulation/index.js";
import type { WorldAction } from "./strike.js";

export interface SwarmMembersOptions {
  readonly world: World;
  readonly cluster: SimulatedCluster;
  /** How long a healed group may take for each half of a change. */
  readonly recoveryBoundMs: number;
  readonly record: (event: FaultRecord) => void;
}

interface Change {
  readonly fault: number;
  readonly spec: Fault;
  readonly targets: readonly string[];
  readonly action: Extract<WorldAction, { readonly type: "members" }>;
}

export class SwarmMembers {
  /** The last recorded stage of each fault that is not over. */
  readonly #stages = new Map<Change, FaultStage>();
  readonly #changes: MemberChanges;

  constructor(private readonly options: SwarmMembersOptions) {
    const { world, cluster } = options;
    this.#changes = new MemberChanges({
      statuses: async () => world.nodes.flatMap(({ node, state }) => (state === "running" && node?.status()) || []),
      ask: (...words) => partOf(cluster, "members").change(...words),
      renew: async (node: NodeName) => {
        if (world.nodeNamed(node).alive) world.stop(node, "SIGKILL");
        world.wipeDisk(node, true);
        world.start(node);
      },
      wait: (ms) => world.delay(ms, new AbortController().signal),
    });
  }

  get open(): readonly Change[] {
    return [...this.#stages.keys()];
  }

  get changing(): MemberChanges["changing"] {
    return this.#changes.changing;
  }

  /** Makes the change and undoes it. What is open at `endNs` is left to `settle`. */
  async carryOut(change: Change, endNs: number, signal: AbortSignal): Promise<void> {
    const { world } = this.options;
    const isLate = (): boolean => signal.aborted || world.queue.nowNs >= endNs;
    this.#record(change, "requested", null);
    if ((await this.#begin(change, isLate)) !== null) return;
    await world.delay(Math.min(change.spec.for_ms, (endNs - world.queue.nowNs) / 1e6), signal);
    if (!isLate()) await this.#end(change, isLate);
  }

  /** Completes and undoes all open changes, once all else is healed. Returns the problems. */
  async settle(): Promise<readonly string[]> {
    const { world, recoveryBoundMs } = this.options;
    const afterBound = (): (() => boolean) => {
      const giveUpNs = world.queue.nowNs + recoveryBoundMs * 1e6;
      return () => world.queue.nowNs >= giveUpNs;
    };
    const settled = this.open.map(async (change) => {
      const notBegun = this.#stages.get(change) === "requested" ? await this.#begin(change, afterBound()) : null;
      const open = notBegun ?? (await this.#end(change, afterBound()));
      if (open === null) return [];
      this.#record(change, "unconfirmed", open);
      return [`fault ${change.fault} (${change.spec.kind}) was not seen to end`];
    });
    return (await Promise.all(settled)).flat();
  }

  /** This and the next return what is still open, or null. */
  async #begin(change: Change, isLate: () => boolean): Promise<JsonValue> {
    const { confirmed, evidence } = await this.#changes.begin(change.action, isLate);
    if (confirmed) this.#record(change, "confirmed-on", evidence);
    return confirmed ? null : evidence;
  }

  async #end(change: Change, isLate: () => boolean): Promise<JsonValue> {
    if (this.#stages.get(change) !== "heal-requested") this.#record(change, "heal-requested", null);
    const { confirmed, evidence } = await this.#changes.end(change.action.nodes, isLate);
    if (confirmed) this.#record(change, "confirmed-off", evidence);
    return confirmed ? null : evidence;
  }

  #record(change: Change, stage: FaultStage, evidence: JsonValue): void {
    if (stage === "confirmed-off" || stage === "unconfirmed") this.#stages.delete(change);
    else this.#stages.set(change, stage);
    const { fault, spec, targets } = change;
    const words = stage === "requested" ? { words: wordsOf(spec, targets, builtInKinds) } : {};
    this.options.record({ type: "fault", fault, stage, kind: spec.kind, spec, targets, evidence, ...words });
  }
}
