// Tells whether the system has settled after its faults: every node has answered, and every group has accepted a write.
//
// A leader that returns from a pause may serve old values for seconds before it is deposed, and lose what it has
// acknowledged. So the load goes on for a while after the last node has returned, and only later requests count.
// Where no leader can be deposed, a violation ends that wait, because the verdict is decided.
import { isRefusedCas, keysWritten } from "../../checker/index.js";
import type { GroupLayout, NodeName } from "../../cluster/index.js";
import { fieldOf } from "../../history/index.js";
import type { CompleteEvent, FaultEvent, HistoryEvent, InvokeEvent, JsonValue, TimeNs } from "../../history/index.js";
import { isConnectionFault } from "../../nemesis/index.js";

export interface SettlingOptions {
  readonly nodes: readonly NodeName[];
  readonly groups: () => readonly GroupLayout[];
  readonly groupOfKey: (key: JsonValue) => number;
  /** The functions that change nothing, if the workload declares them. */
  readonly reads?: readonly string[] | undefined;
  /** Whether the workload reads nothing, not even at its end. Only its load can then show that the system serves. */
  readonly onlyWrites?: boolean;
  /** How long clients continue after the last node returns. */
  readonly afterReturnMs: number;
}

/**
 * The nodes or groups that have got a request since `countsFromNs`, and those at which such a request has succeeded.
 */
interface Heard<T> {
  readonly asked: Set<T>;
  readonly answered: Set<T>;
}

export class Settling {
  /** The open call of each process. */
  readonly #calls = new Map<number, InvokeEvent>();
  readonly #nodes: Heard<NodeName> = { asked: new Set(), answered: new Set() };
  /** For a group, only writes count. */
  readonly #groups: Heard<number> = { asked: new Set(), answered: new Set() };
  /** When the last fault ended, or the last node started. */
  #returnedNs: TimeNs | null = null;
  /** Set once every node and every group has answered. Further calls are then not tracked. */
  #hasHeardAll = false;
  /**
   * Whether the phase `quiet` has begun, which follows the final heal. Starts of nodes are ignored then, because a node
   * that exits by design may start again and again, and must not prolong the run.
   */
  #isQuiet = false;

  #afterReturnMs: number;

  constructor(private readonly options: SettlingOptions) {
    this.#afterReturnMs = options.afterReturnMs;
  }

  /** The time from which answers count; null while no fault has ended. */
  get countsFromNs(): TimeNs | null {
    return this.#returnedNs === null ? null : this.#returnedNs + this.#afterReturnMs * 1e6;
  }

  /** Lets answers count from this time on, however lately a node has returned. */
  skipWait(timeNs: TimeNs): void {
    if ((this.countsFromNs ?? 0) <= timeNs) return;

    this.#afterReturnMs = 0;
    this.returned(timeNs);
  }

  /** Notes that a fault has ended, or that a node was started, at this time. All answers so far stop counting. */
  returned(timeNs: TimeNs): void {
    this.#returnedNs = timeNs;
    this.#hasHeardAll = false;
    for (const { asked, answered } of [this.#nodes, this.#groups]) {
      asked.clear();
      answered.clear();
    }
  }

  /** Takes each event of the history. */
  see(event: HistoryEvent): void {
    if (event.type === "invoke") this.#called(event);
    else if (event.type === "ok" || event.type === "fail" || event.type === "info") this.#completed(event);
    else if (event.type === "phase") this.#beginPhase(event.phase === "quiet", event.time);
    else if (event.type === "node" && event.what === "started" && !this.#isQuiet) this.returned(event.time);
    // A fault whose end was not confirmed counts as ended too. If it is still on, the final heal tries again.
    else if (event.type === "fault" && (event.stage === "confirmed-off" || event.stage === "unconfirmed")) {
      if (this.#needsLoadAfter(event)) this.returned(event.time);
    }
  }

  /**
   * The checks after the last trial may have outlasted the time limit. Without final reads, the load must then show once
   * more that the system serves.
   */
  #beginPhase(isQuiet: boolean, timeNs: TimeNs): void {
    this.#isQuiet = isQuiet;
    const hasWaited = (this.countsFromNs ?? Infinity) < timeNs;
    if (isQuiet && hasWaited && this.options.onlyWrites === true) this.returned(timeNs - this.#afterReturnMs * 1e6);
  }

  /**
   * A fault of the clients' connections takes no node away, so it needs no time to settle, and the final reads show that
   * the system serves. A service whose connections were broken does need that time, to fill its pools again.
   */
  #needsLoadAfter({ kind, spec }: FaultEvent): boolean {
    const isOfClients = isConnectionFault(kind) && fieldOf(spec, "of") !== "services";
    return !isOfClients || this.options.onlyWrites === true;
  }

  /**
   * The nodes that have answered nothing, except those in `without`, and the groups that have accepted no write.
   * With `asked`, only those are listed that have had a request.
   */
  missing({ asked, without }: { readonly asked: boolean; readonly without: ReadonlySet<NodeName> }) {
    const isMissing = <T>(heard: Heard<T>, subject: T): boolean =>
      !heard.answered.has(subject) && (!asked || heard.asked.has(subject));
    return {
      nodes: this.options.nodes.filter((node) => !without.has(node) && isMissing(this.#nodes, node)),
      groups: this.options.groups().flatMap(({ group }) => (isMissing(this.#groups, group) ? [group] : [])),
    };
  }

  #isLateEnough({ time }: InvokeEvent): boolean {
    return time >= (this.countsFromNs ?? 0);
  }

  #called(call: InvokeEvent): void {
    if (this.#hasHeardAll || !this.#isLateEnough(call)) return;

    this.#calls.set(call.process, call);
    if (call.node !== null) this.#nodes.asked.add(call.node as NodeName);
    for (const key of keysWritten(call, this.options.reads)) this.#groups.asked.add(this.options.groupOfKey(key));
  }

  #completed({ process, type, output }: CompleteEvent): void {
    const call = this.#calls.get(process);
    this.#calls.delete(process);
    if (call === undefined || type !== "ok" || !this.#isLateEnough(call)) return;

    if (call.node !== null) this.#nodes.answered.add(call.node as NodeName);
    if (!isRefusedCas({ function: call.function, output }))
      for (const key of keysWritten(call, this.options.reads)) this.#groups.answered.add(this.options.groupOfKey(key));

    const { nodes, groups } = this.options;
    this.#hasHeardAll = this.#nodes.answered.size >= nodes.length && this.#groups.answered.size >= groups().length;
  }
}
