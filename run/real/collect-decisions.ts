// Fetches what each node's log has decided, for the check that replicas agree.
import type { NodeDecisions } from "../../checker/index.js";
import type { Cluster, GroupLayout, NodeName, StatusSample, System } from "../../cluster/index.js";
import { DecisionArchive, type LogReader } from "../decision-archive.js";

const pageTimeoutMs = 5000;
/** Limits an endless log. */
const maxPages = 10_000;
/** Fewer new decisions are not worth a request during the run. */
const leastNew = 25;

export class DecisionCollector {
  readonly #archive = new DecisionArchive();
  readonly #incarnations = new Map<NodeName, unknown>();
  /** At most one read for each node. */
  readonly #reading = new Map<NodeName, Promise<unknown>>();
  #isOver = false;

  constructor(
    private readonly system: Pick<System, "decisions">,
    private readonly cluster: Pick<Cluster, "adminAddress">,
  ) {}

  /** Fetches new decisions before the node trims them. A failure only leaves a gap. */
  see({ node, status }: Pick<StatusSample, "node" | "status">): void {
    if (this.system.decisions === undefined || status === null || this.#isOver) return;
    this.#incarnations.set(node, status.incarnation);
    if (this.#reading.has(node)) return;
    const reads = status.groups.flatMap(({ group, decidedIndex = 0 }) => {
      const reader = this.#archive.reader(node, group, status.incarnation);
      return decidedIndex - reader.from() < leastNew ? [] : [this.#read(node, group, reader)];
    });
    if (reads.length === 0) return;
    this.#reading.set(
      node,
      Promise.allSettled(reads).then(() => this.#reading.delete(node)),
    );
  }

  /** Fetches the rest of all decided logs. A node that does not answer is reported. */
  async finish(groups: readonly GroupLayout[], note: (text: string) => void): Promise<readonly NodeDecisions[]> {
    if (this.system.decisions === undefined) return [];
    this.#isOver = true;
    await Promise.all(this.#reading.values());
    for (const { group, members } of groups) {
      for (const node of members) {
        const reader = this.#archive.reader(node, group, this.#incarnations.get(node));
        await this.#read(node, group, reader).then(reader.finish, (error: unknown) =>
          note(`${node} did not give its decided log: ${String(error)}`),
        );
      }
    }
    return this.#archive.logs;
  }

  /** A node gives its decided log in pages; an empty one is the end. */
  async #read(node: NodeName, group: number, reader: LogReader): Promise<void> {
    const admin = this.cluster.adminAddress(node);
    for (let page = 0; page < maxPages; page++) {
      const signal = AbortSignal.timeout(pageTimeoutMs);
      const more = (await this.system.decisions?.(admin, group, reader.from(), signal)) ?? [];
      // Under load the log never ends, and the next sample continues here.
      if (!reader.take(more) || (!this.#isOver && more.length < 10 * leastNew)) return;
    }
    // A truncated log would look like lost writes.
    throw new Error(`it has more than ${reader.from()} decisions`);
  }
}
