// Fetches what each node's log has decided, for the check that replicas agree.
import type { NodeDecisions } from "../checker/index.js";
import type { GroupLayout, NodeName, Runtime, StatusSample } from "../cluster/index.js";
import { DecisionArchive, type LogReader } from "./decision-archive.js";

/** Limits an endless log. */
const maxPages = 10_000;
/** Fewer new decisions are not worth a request during the run. */
const minNew = 25;
const minNewWithoutSnapshot = 250;

/** Fetches decisions before a node trims them. A failure during the run only leaves a gap. */
export class DecisionCollector {
  readonly #archive = new DecisionArchive();
  readonly #incarnations = new Map<NodeName, unknown>();
  /** At most one read for each node. */
  readonly #reading = new Map<NodeName, Promise<unknown>>();
  #isOver = false;

  constructor(private readonly runtime: Runtime) {
    runtime.inside?.onSnapshot?.((node, group) => void this.#read(node, group).catch(() => undefined));
  }

  /** Without access to the nodes' state, only the statuses tell when to read. */
  see({ node, status }: StatusSample): void {
    if (this.runtime.inside !== undefined || status === null || this.#isOver) return;
    this.#incarnations.set(node, status.incarnation);
    if (this.#reading.has(node)) return;
    const reads = status.groups.flatMap(({ group, decidedIndex = 0, snapshotIndex = Infinity }) => {
      const reader = this.#reader(node, group);
      if (reader.isFull()) return [];
      const from = reader.from();
      // A node trims only what a snapshot holds, so there is no hurry before it has one.
      return decidedIndex - from < (snapshotIndex > from ? minNew : minNewWithoutSnapshot)
        ? []
        : [this.#read(node, group)];
    });
    if (reads.length === 0) return;
    this.#reading.set(
      node,
      Promise.allSettled(reads).then(() => this.#reading.delete(node)),
    );
  }

  /** Fetches the rest of all decided logs. A node that does not answer is reported. */
  async finish(groups: readonly GroupLayout[], note: (text: string) => void): Promise<readonly NodeDecisions[]> {
    this.#isOver = true;
    await Promise.all(this.#reading.values());
    for (const { group, members } of groups)
      for (const node of members)
        await this.#read(node, group).then(
          (reader) => reader.finish(),
          (error: unknown) => note(`${node} did not give its decided log: ${String(error)}`),
        );
    return this.#archive.logs;
  }

  #reader(node: NodeName, group: number): LogReader {
    return this.#archive.reader(node, group, this.runtime.inside?.incarnationOf(node) ?? this.#incarnations.get(node));
  }

  /** A node gives its decided log in pages; an empty one is the end. */
  async #read(node: NodeName, group: number): Promise<LogReader> {
    const reader = this.#reader(node, group);
    for (let page = 0; page < maxPages; page++) {
      if (reader.isFull()) return reader;
      const asked = this.runtime.decisions(node, group, reader.from());
      // A simulated node is read in one go, because its next event may trim the log.
      const more = asked instanceof Promise ? await asked : asked;
      // Under load a real log never ends, and the next sample continues here.
      const isEnough = asked instanceof Promise && !this.#isOver && more.length < 10 * minNew;
      if (!reader.take(more) || isEnough) return reader;
    }
    // A truncated log would look like lost writes.
    throw new Error(`it has more than ${reader.from()} decisions`);
  }
}
