// Gives the candidates of an election their faults. No sockets or timers are here.
//
// A candidate's library sends its requests in the background, and not within the operations of the history. So the
// breaker of other workloads (connection-breaker.ts), which picks operations, would hit nothing. The relay is the same,
// however. A candidate is behind it for its whole life, and one `RelayedOperation` lasts over as many questions as it
// takes for the library to send a request:
//
//   questions (leads)     |  |  |  |  |  |  |  |  |  |  |  |  |  |  |  |
//   library's requests       renew             renew (stalls) · · · · · arrives
//   fault                             |--------|=======================|
//                                  requested   confirmed              healed
//
// Each fault hits only one candidate. If it hit all, nobody could take over from the leader.
import { type ClientReply, RelayedOperation, type Breakage } from "../../../cluster/index.js";
import type { HeldRequest, NodeName } from "../../../cluster/index.js";
import { faultsOf, isConnectionFault } from "../../../nemesis/index.js";
import type { CandidateTrouble, ConnectionFault } from "../../../nemesis/index.js";
import type { BackgroundContext, BackgroundRequests, Caller, PreparedTest, WatchedCall } from "../../../run/index.js";
import { candidatePaused } from "./events.js";

/** What a run knows of its candidates beforehand. */
export interface CandidatesOptions {
  readonly leaseMs: number;
  /** Whether the run has faults of connections. Without them, the candidates dial their nodes directly. */
  readonly hasRelays: boolean;
}

/** Undefined unless the test's workload is an election. */
export function electionOf({ workload, plan }: PreparedTest): CandidatesOptions | undefined {
  const leaseMs = workload.leaseMsOf?.(plan.workload.options);
  const hasRelays = faultsOf(plan.nemesis).some(({ kind }) => isConnectionFault(kind));
  return leaseMs === undefined ? undefined : { leaseMs, hasRelays };
}

/** A fault may have to wait for a new leader, and then for several of its renewals. */
const leasesToConfirm = 4;

/** The fault that is on. */
interface Fault {
  readonly trouble: CandidateTrouble;
  readonly servers: readonly NodeName[];
  readonly over: AbortController;
  /** The thread of the target, or null until a candidate with the right role has been asked. */
  target: number | null;
  /** When the process of the target was stopped, if it was. */
  pausedAtMs?: number;
  /** The break that waits for a request of the target, or the silence that it has begun. */
  planned: PlannedBreak | null;
  /** The requests that `late-requests` has held back. They arrive when the fault ends. */
  readonly held: HeldRequest[];
}

interface PlannedBreak {
  readonly relayed: RelayedOperation;
  readonly plannedAtMs: number;
  isCounted: boolean;
  /** When the answer with which a silence began is let through. Null if none is, or if that has happened. */
  lateAnswerAtMs: number | null;
}

const breakagesOf: Readonly<Record<ConnectionFault, readonly Breakage[]>> = {
  "lost-answers": ["answer-lost"],
  "closed-connections": ["request-lost", "closed-while-idle"],
  "late-requests": ["request-held"],
  // A silence that begins with an answer finds all that the other finds, unless a late request matters.
  "silent-connections": ["request-withheld", "answer-withheld", "answer-withheld", "answer-withheld"],
};

/**
 * A break hits one of the next requests. A renewal may take several, such as a read and a write, or BEGIN, UPDATE and
 * COMMIT. Its last request matters most, and that is the first one only if every request is a whole renewal.
 */
const requestsToHit = [1, 2, 2, 3];
/**
 * If a silence begins with an answer, that answer alone arrives after a share of the lease in this range. A library
 * that counts its lease from the answer, and not from its request, then leads for that much too long.
 */
const lateAnswerInLeases = { min: 0.15, max: 0.7 };
/** A target that has sent nothing for this many leases does not renew its lease through its relay. */
const patienceInLeases = 1.5;
/** A question may stay open for this many leases longer than other operations, so that a paused candidate survives. */
const longestPauseInLeases = 4;

const neverAborts = new AbortController().signal;

export class Candidates implements BackgroundRequests {
  /** For each thread whose candidate has answered its last question, whether it leads. */
  readonly #leads = new Map<number, boolean>();
  #fault: Fault | null = null;

  constructor(private readonly context: CandidatesOptions & BackgroundContext) {}

  /** The time that a question gets beyond the time-out of an operation. */
  get extraTimeoutMs(): number {
    return longestPauseInLeases * this.context.leaseMs;
  }

  get confirmMs(): number {
    return leasesToConfirm * this.context.leaseMs;
  }

  /** Begins a fault of one candidate of these servers. */
  disturb(servers: readonly NodeName[], trouble: CandidateTrouble): void {
    this.heal();
    for (const server of servers) this.context.countsOf(server).relayProblem = null;
    this.#fault = { trouble, servers, over: new AbortController(), target: null, planned: null, held: [] };
  }

  /** Ends the fault, if one is on. */
  heal(): void {
    const fault = this.#fault;
    this.#fault = null;
    if (fault === null) return;

    if (fault.target !== null && fault.pausedAtMs !== undefined) {
      const detail = { thread: fault.target, paused_ms: Math.ceil(this.context.nowMs() - fault.pausedAtMs) };
      this.context.record(candidatePaused.of(detail));
    }

    fault.over.abort();
    const lastHeld = fault.planned?.relayed.held ?? [];
    for (const request of fault.held.concat(lastHeld)) request.deliver(() => undefined);
  }

  /** Decides what happens to a candidate with its next question. */
  begin(asked: Caller): WatchedCall {
    const fault = this.#faultOf(asked);
    const planned = fault?.trouble.how === "break" ? this.#plannedBreakOf(fault, fault.trouble.fault) : null;
    const undisturbed = this.context.hasRelays ? new RelayedOperation(null, neverAborts) : undefined;
    const counts = this.context.countsOf(asked.node);

    let wasPaused = false;
    const onPaused = (): void => {
      wasPaused = true;
      counts.paused += 1;
      if (fault !== null) fault.pausedAtMs ??= this.context.nowMs();
    };
    const completed = ({ outcome, output }: ClientReply): void => {
      if (wasPaused) counts.resumed += 1;
      if (outcome === "ok") this.#leads.set(asked.thread, output !== null);
      else this.#leads.delete(asked.thread);

      if (fault === null || planned === null) undisturbed?.end(true);
      else if (!fault.over.signal.aborted) this.#follow(fault, planned, asked.node);
    };

    const pause = fault?.trouble.how === "pause" ? { until: fault.over.signal, onPaused } : undefined;
    return { relayed: planned?.relayed ?? undisturbed, pause, completed };
  }

  /** The fault that is on, if this candidate is its target. The first candidate that fits becomes the target. */
  #faultOf({ thread, process, node }: Caller): Fault | null {
    const fault = this.#fault;
    if (fault === null) return null;

    const { candidate: role = "leader" } = fault.trouble;
    if (fault.target === null && fault.servers.includes(node) && this.#leads.get(thread) === (role === "leader")) {
      fault.target = thread;
      const detail = `the fault hits process ${process}, which is a ${role} now`;
      this.context.record({ type: "runner", what: "note", detail });
    }
    return fault.target === thread ? fault : null;
  }

  #plannedBreakOf(fault: Fault, kind: ConnectionFault): PlannedBreak {
    const { random, nowMs } = this.context;
    fault.planned ??= {
      relayed: new RelayedOperation(
        { how: random.pick(breakagesOf[kind]), request: random.pick(requestsToHit) },
        fault.over.signal,
      ),
      plannedAtMs: nowMs(),
      isCounted: false,
      lateAnswerAtMs: null,
    };
    return fault.planned;
  }

  /** Looks at what the relay has done with a planned break, and makes room for the next one if it is over. */
  #follow(fault: Fault, planned: PlannedBreak, node: NodeName): void {
    const { leaseMs, nowMs, countsOf } = this.context;
    const { relayed } = planned;
    const how = relayed.broken?.how;
    if (how !== undefined && !planned.isCounted) this.#count(planned, node);

    if (how === "request-withheld" || how === "answer-withheld") {
      if (nowMs() < (planned.lateAnswerAtMs ?? Infinity)) return;
      planned.lateAnswerAtMs = null;
      relayed.letThrough();
      return;
    }

    // The relay drops the plan right after another break, so that the library can connect again.
    const waitsForRequest = how === undefined && relayed.planned !== null;
    if (!waitsForRequest || relayed.planned?.how === "closed-while-idle") {
      if (relayed.held !== null) fault.held.push(relayed.held);
      fault.planned = null;
      relayed.end(true);
      return;
    }

    if (relayed.requests.length === 0 && nowMs() - planned.plannedAtMs > patienceInLeases * leaseMs) {
      const counts = countsOf(node);
      counts.bypassed += 1;
      counts.relayProblem = "the candidate has sent no request to the addresses of open for more than a lease";
    }
  }

  #count(planned: PlannedBreak, node: NodeName): void {
    const { leaseMs, nowMs, countsOf, random } = this.context;
    const counts = countsOf(node);
    planned.isCounted = true;
    counts.broken += 1;
    counts.relayed += 1;

    if (planned.relayed.broken?.how !== "answer-withheld") return;
    const { min, max } = lateAnswerInLeases;
    planned.lateAnswerAtMs = nowMs() + (min + random.unit() * (max - min)) * leaseMs;
  }
}
