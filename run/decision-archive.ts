// Keeps what each node has decided. A node that takes snapshots forgets the start of its log, so a run
// reads the logs piece by piece while it goes on.
import type { NodeDecisions } from "../checker/index.js";
import type { Decision, NodeName } from "../cluster/index.js";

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
export interface LogReader {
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
    const name = `${group} ${node}`;
    const log = this.#logs.get(name) ?? { node, group, decisions: [], from: 0, incarnation, isPartial: true };
    this.#logs.set(name, log);
    if (log.incarnation !== incarnation) Object.assign(log, { from: 0, incarnation });
    return {
      from: () => log.from,
      isFull: () => isFull(log),
      take: (page) => {
        const [first, last] = [page[0], page.at(-1)];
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
