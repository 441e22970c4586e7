// Fetches what each node's log has decided, for the check that replicas agree. A decision is one committed entry of a
// replicated log. A node that takes snapshots forgets the start of its log, so the logs are read piece by piece while
// the run goes on, and their rest after the final reads.
import type { NodeDecisions } from "../../../checker/index.js";
import type { GroupLayout, NodeName, Runtime, StatusSample, Decision } from "../../../cluster/index.js";
import type { Observer, RunContext } from "../observer.js";

/**
 * Returns null for a system that cannot give its decided logs (`System.decisions`). Its logs would seem to be empty,
 * and every write would then look lost.
 */
export function collectDecidedLogs({ test, runtime, recording }: RunContext): Observer | null {
  if (test.system.decisions === undefined) return null;

  const fetcher = new DecisionFetcher(runtime);
  return {
    onStatus: (sample) => fetcher.onStatus(sample),
    afterFinalReads: async ({ groups }) => ({ decisions: await fetcher.finish(groups, recording.note) }),
  };
}

/** What has been fetched of one node's log in one group. */
interface KeptLog {
  readonly node: NodeName;
  readonly group: number;
  /** In the order of their indices, with gaps where the node had only a snapshot. */
  readonly decisions: Decision[];
  /** The next read asks for the decisions after this index. */
  from: number;
  /** Identifies the process of the node from which the last read came. */
  incarnation: unknown;
  /** Whether the end of the log may be missing. */
  isPartial: boolean;
}

/** Reads one node's log: ask the node for the decisions after `from`, until `take` returns false. */
interface LogReader {
  readonly from: () => number;
  /** Whether the archive keeps no more of this log. */
  readonly isFull: () => boolean;
  /** Stores a page of decisions in place of those from its first index on. Returns whether to ask for another. */
  readonly take: (page: readonly Decision[]) => boolean;
  /** Call this when the run is over and the node has given all of its log. The log then counts as complete. */
  readonly finish: () => void;
}

/**
 * The most decisions that are kept of one log. Each takes about 400 bytes of memory. The rest of a longer log is
 * compared only by the hashes in the nodes' statuses.
 */
const maxDecisions = 200_000;

const isFull = ({ decisions }: Pick<KeptLog, "decisions">): boolean => decisions.length >= maxDecisions;

/** Keeps the fetched decisions of all nodes. It does no I/O. */
export class DecisionArchive {
  readonly #logs = new Map<string, KeptLog>();

  /**
   * Returns the reader of a node's log. `incarnation` identifies the node's current process. If it has changed, the log
   * is read again from its start, because a restart may have lost or changed the log's end.
   */
  reader(node: NodeName, group: number, incarnation: unknown): LogReader {
    const empty = (): KeptLog => ({ node, group, decisions: [], from: 0, incarnation, isPartial: true });
    const log = this.#logs.getOrInsertComputed(`${group} ${node}`, empty);
    if (log.incarnation !== incarnation) Object.assign(log, { from: 0, incarnation });

    return {
      from: () => log.from,
      isFull: () => isFull(log),
      take: (page) => {
        const first = page[0];
        const last = page.at(-1);
        if (first === undefined || last === undefined || (log.from > 0 && last.index <= log.from)) return false;

        // Drop the kept decisions from the page's first index on, and append the page.
        log.decisions.length = log.decisions.findLastIndex(({ index }) => index < first.index) + 1;
        for (const decision of page) log.decisions.push(decision);
        log.from = last.index;
        return last.index > 0 && !isFull(log);
      },
      finish: () => {
        log.isPartial = isFull(log);
      },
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

/** A read gives up after this many pages, in case a node's log never ends. */
const maxPages = 10_000;
/** During the run, fewer new decisions than this are not worth a request. */
const minNewDecisions = 25;
/**
 * Replaces `minNewDecisions` for a node whose latest snapshot ends within what was read already. This minimum is higher
 * because there is no hurry: a node trims only the decisions that a snapshot holds, and all of those have been fetched.
 */
const minNewWithoutSnapshot = 250;
/** During the run, a page with fewer decisions than this is taken to be the current end of the log. */
const shortPageLength = 250;

/** Fetches decisions before a node trims them. A failure during the run only leaves a gap. */
class DecisionFetcher {
  readonly #archive = new DecisionArchive();
  readonly #incarnations = new Map<NodeName, unknown>();
  /** The read that is under way at each node. A node gets only one at a time. */
  readonly #reading = new Map<NodeName, Promise<unknown>>();
  #isOver = false;

  constructor(private readonly runtime: Runtime) {
    runtime.inside?.onSnapshot?.((node, group) => void this.#read(node, group).catch(() => undefined));
  }

  /**
   * Starts to read a real node's log if its status shows enough new decisions. A simulated node needs no such polling,
   * because it announces each snapshot (see the constructor).
   */
  onStatus({ node, status }: StatusSample): void {
    if (this.runtime.inside !== undefined || status === null || this.#isOver) return;
    this.#incarnations.set(node, status.incarnation);
    if (this.#reading.has(node)) return;

    const reads: Promise<LogReader>[] = [];
    for (const { group, decidedIndex = 0, snapshotIndex = Infinity } of status.groups) {
      const reader = this.#reader(node, group);
      if (reader.isFull()) continue;

      const from = reader.from();
      const minNew = snapshotIndex > from ? minNewDecisions : minNewWithoutSnapshot;
      if (decidedIndex - from >= minNew) reads.push(this.#read(node, group));
    }

    if (reads.length === 0) return;
    const reading = Promise.allSettled(reads).then(() => this.#reading.delete(node));
    this.#reading.set(node, reading);
  }

  /** Fetches the rest of all decided logs. `note` is told of each node that does not give its log. */
  async finish(groups: readonly GroupLayout[], note: (text: string) => void): Promise<readonly NodeDecisions[]> {
    this.#isOver = true;
    await Promise.all(this.#reading.values());

    for (const { group, members } of groups) {
      for (const node of members) {
        await this.#read(node, group).then(
          (reader) => reader.finish(),
          (error: unknown) => note(`${node} did not give its decided log: ${String(error)}`),
        );
      }
    }
    return this.#archive.logs;
  }

  #reader(node: NodeName, group: number): LogReader {
    return this.#archive.reader(node, group, this.runtime.inside?.incarnationOf(node) ?? this.#incarnations.get(node));
  }

  /** Reads a node's decided log page by page, until an empty page shows its end. */
  async #read(node: NodeName, group: number): Promise<LogReader> {
    const reader = this.#reader(node, group);
    for (let page = 0; page < maxPages; page++) {
      if (reader.isFull()) return reader;
      const answer = this.runtime.decisions(node, group, reader.from());

      // A simulated node answers at once and is read without an await, because its next event may trim the log.
      const decisions = answer instanceof Promise ? await answer : answer;
      // Under load a real log keeps growing, so the read stops at a short page. A later status continues it.
      const isEnough = answer instanceof Promise && !this.#isOver && decisions.length < shortPageLength;
      if (!reader.take(decisions) || isEnough) return reader;
    }
    // Returning a truncated log would make the later writes look lost, so this is an error.
    throw new Error(`the node's log has more than ${reader.from()} decisions, which is more than Minos reads`);
  }
}
