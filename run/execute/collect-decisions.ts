// Fetches what each node's log has decided, for the check that replicas agree. A node that takes snapshots forgets
// the start of its log, so a run reads the logs piece by piece while it goes on.
import { getOrCreate, type NodeDecisions } from "../../checker/index.js";
import type { GroupLayout, NodeName, Runtime, StatusSample, Decision } from "../../cluster/index.js";

interface KeptLog {
  readonly node: NodeName;
  readonly group: number;
  /** In the order of their indices, with gaps where the node had only a snapshot. */
  readonly decisions: Decision[];
  /** The index behind which the next read begins. */
  from: number;
  incarnation: unknown;
  isPartial: boolean;
}

/** Reads one node's log: ask the node for the decisions after `from`, until `take` returns false. */
interface LogReader {
  readonly from: () => number;
  /** The log has all that is kept of it. Ask no further. */
  readonly isFull: () => boolean;
  readonly take: (page: readonly Decision[]) => boolean;
  /** The run is over, and the node has given all of its log. */
  readonly finish: () => void;
}

/** A decision takes about 400 bytes. Beyond this, only the hashes in the statuses compare the replicas. */
const maxDecisions = 200_000;

const isFull = ({ decisions }: Pick<KeptLog, "decisions">): boolean => decisions.length >= maxDecisions;

export class DecisionArchive {
  readonly #logs = new Map<string, KeptLog>();

  /** After a restart the log is read anew, because the node may have lost or changed its end. */
  reader(node: NodeName, group: number, incarnation: unknown): LogReader {
    const empty = (): KeptLog => ({ node, group, decisions: [], from: 0, incarnation, isPartial: true });
    const log = getOrCreate(this.#logs, `${group} ${node}`, empty);
    if (log.incarnation !== incarnation) Object.assign(log, { from: 0, incarnation });
    return {
      from: () => log.from,
      isFull: () => isFull(log),
      take: (page) => {
        const first = page[0];
        const last = page.at(-1);
        if (first === undefined || last === undefined || (log.from > 0 && last.index <= log.from)) return false;
        log.decisions.length = log.decisions.findLastIndex(({ index }) => index < first.index) + 1;
        for (const decision of page) log.decisions.push(decision);
        log.from = last.index;
        return last.index > 0 && !isFull(log);
      },
      finish: () => (log.isPartial = isFull(log)),
    };
  }

  get logs(): readonly NodeDecisions[] {
    return [...this.#logs.values()]
      .filter(({ decisions, isPartial }) => !isPartial || decisions.length > 0)
      .map(({ node, group, decisions, isPartial }) => ({
        node,
        group,
        decisions,
        ...(isPartial ? { isPartial } : {}),
        ...(isFull({ decisions }) ? { isTooLong: true } : {}),
      }));
  }
}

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
      const worthReading = snapshotIndex > from ? minNew : minNewWithoutSnapshot;
      return decidedIndex - from < worthReading ? [] : [this.#read(node, group)];
    });
    if (reads.length === 0) return;
    const reading = Promise.allSettled(reads).then(() => this.#reading.delete(node));
    this.#reading.set(node, reading);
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
