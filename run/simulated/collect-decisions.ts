// Reads what each simulated node's log has decided, for the check that replicas agree.
import type { NodeDecisions } from "../../checker/index.js";
import type { GroupLayout, System } from "../../cluster/index.js";
import type { SimulatedNode, World } from "../../simulation/index.js";
import { DecisionArchive, type LogReader } from "../decision-archive.js";

export class DecisionCollector {
  readonly #archive = new DecisionArchive();
  readonly #snapshots = new Map<SimulatedNode, number>();

  constructor(private readonly system: System) {}

  /** Call it after each turn that writes. What a new snapshot covers may be gone after a crash. */
  wrote(node: SimulatedNode): void {
    if (this.system.decisions === undefined) return;
    const { group = 0, snapshotIndex = 0 } = node.node?.inspect() ?? {};
    if (snapshotIndex === (this.#snapshots.get(node) ?? 0)) return;
    this.#snapshots.set(node, snapshotIndex);
    this.#read(node, group);
  }

  /** The decided logs at the end of a run. */
  finish(world: World, groups: readonly GroupLayout[]): readonly NodeDecisions[] {
    // An empty log in place of a missing one would make every write look lost.
    if (this.system.decisions === undefined) return [];
    for (const { group, members } of groups)
      for (const node of members.map((name) => world.nodeNamed(name)))
        if (node.node?.status().groups.some((one) => one.group === group) === true) this.#read(node, group).finish();
    return this.#archive.logs;
  }

  #read({ name, incarnation, node }: SimulatedNode, group: number): LogReader {
    const reader = this.#archive.reader(name, group, incarnation);
    while (reader.take(node?.decisions(reader.from()) ?? []));
    return reader;
  }
}
