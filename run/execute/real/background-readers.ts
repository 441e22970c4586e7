// Further clients that only read, and that catch stale reads which the load would miss.
//
// A patient reader at each server waits through every fault on the same connection. Ordinary clients time out and
// reconnect, but some systems serve stale values only on old connections, as ZooKeeper does after a pause.
// Runs with back-to-back trials, whose faults are often brief, also have steady readers. These have the
// ordinary time-out, and keep sending fresh reads to a node while its other clients hang or back off. While the
// load rests, they send one read to each node with each burst (../load/bursts.ts).
import { isRefusedCas } from "../../../checker/index.js";
import type { ClientRequest, Driver, NodeName } from "../../../cluster/index.js";
import type { JsonValue, Recorder } from "../../../history/index.js";
import { faultsOf, isBackToBack } from "../../../nemesis/index.js";
import { getsOf, partsOf, type Generator, type Workload } from "../../../workloads/index.js";
import type { Plan } from "../../prepare/plan.js";
import { servingIn } from "../../prepare/prepare.js";
import type { RunningWorkload } from "../../prepare/sharing.js";
import { idleWhilePaused } from "../load/changed-load.js";
import type { WithheldCalls } from "../load/withheld-calls.js";
import type { LoadChanges } from "../load/load-changes.js";
import { RunLoop } from "../run-loop.js";
import type { PreparedTest } from "../../prepare/test.js";
import type { Bursts } from "../load/bursts.js";

/** The usual time between two reads of a patient reader. It is long, so that the reader adds no noticeable load. */
const slowEveryMs = 500;
const restingEveryMs = 1_000;
/**
 * For `quickForMs` after its node returns, a patient reader reads this often, because stale values last only seconds.
 */
const quickEveryMs = 20;
const quickForMs = 3_000;

/** The steady readers add this share to the rate of the load, but each node gets at most one read in `quickEveryMs`. */
const steadyShare = 0.25;

/** The number of steady readers at each server. There are none if each client chooses its nodes by itself. */
const steadyPerNode = (plan: Plan, clientsRoute: boolean): number =>
  isBackToBack(plan.nemesis) && !clientsRoute ? 3 : 0;

const hasReads = ({ functions, reads = ["get"] }: Workload): boolean => reads.some((name) => functions.includes(name));

/**
 * The number of background readers of a test. It is 0 if the workload has no reads. It is also 0 for a simulation, for
 * a system that wraps the driver (as a canary does), and for a workload that follows a script (it has `requirements`),
 * because further threads would alter such runs.
 */
export function backgroundReaderCount(test: PreparedTest): number {
  const { system, on, workload } = test;
  if (!partsOf(workload).some(hasReads)) return 0;
  if (on.isVirtual === true || system.wrapDriver !== undefined || workload.requirements !== undefined) return 0;

  const { servers, clientsRoute } = servingIn(test);
  return servers.length * (1 + steadyPerNode(test.plan, clientsRoute));
}

/**
 * The endless reads of the patient readers. If an answer takes longer than `slowAnswerMs`, the node is assumed to have
 * just returned from a fault, and its reader then reads more often.
 */
function patientReads(reads: () => readonly ClientRequest[], slowAnswerMs: number, bursts: ReaderBursts): Generator {
  // For each thread: when its next read is due, and until when it reads every `quickEveryMs`.
  const due = new Map<number, { readonly atMs: number; readonly quickUntilMs: number }>();
  let readCount = 0;
  return {
    next({ nowMs, freeThreads }) {
      const requests = reads();
      const dueMsOf = (thread: number): number => due.get(thread)?.atMs ?? 0;
      const thread = freeThreads.find((free) => dueMsOf(free) <= nowMs);
      // While the load rests, a read that becomes due waits for the next burst.
      if (thread === undefined)
        return { type: "wait", untilMs: bursts.loadRests ? null : Math.min(...freeThreads.map(dueMsOf)) };

      const read = requests[readCount % requests.length];
      if (read === undefined) return { type: "wait", untilMs: nowMs + slowEveryMs };
      readCount += 1;
      return { type: "operation", operation: { ...read, thread, intendedMs: nowMs, phase: "load" } };
    },
    update({ nowMs, operation: { thread, intendedMs } }) {
      const hadToWait = nowMs - intendedMs > slowAnswerMs;
      const quickUntilMs = hadToWait ? nowMs + quickForMs : (due.get(thread)?.quickUntilMs ?? 0);
      const isQuick = bursts.loadRests ? hadToWait : nowMs < quickUntilMs;
      const slowMs = bursts.loadRests ? restingEveryMs : slowEveryMs;
      due.set(thread, { atMs: nowMs + (isQuick ? quickEveryMs : slowMs), quickUntilMs });
    },
  };
}

interface SteadyPace {
  /** Each node gets a read this often. */
  readonly everyMs: number;
  /** While a node leaves a read unanswered, its next one follows after this time. */
  readonly hangingMs: number;
}

/**
 * The endless reads of the steady readers. If a node hangs, its readers send their reads `hangingMs` apart, so that one
 * of the open reads is always recent.
 */
function steadyReads(
  nextRead: () => ClientRequest | undefined,
  nodeCount: number,
  { everyMs, hangingMs }: SteadyPace,
): Generator {
  // For each node: how many reads are open, and when and by which thread the last one was sent.
  const states = Array.from({ length: nodeCount }, () => ({ open: 0, sentMs: 0, thread: -1 }));
  const dueMs = (thread: number): number => {
    const { open = 0, sentMs = 0, thread: lastThread } = states[thread % nodeCount] ?? {};
    if (open > 0) return sentMs + hangingMs;
    // The readers of a node alternate, so that each of them has an open connection when a fault begins.
    return thread === lastThread ? Infinity : sentMs + everyMs;
  };
  return {
    next({ nowMs, freeThreads }) {
      const thread = freeThreads.find((free) => dueMs(free) <= nowMs);
      if (thread === undefined) return { type: "wait", untilMs: Math.min(...freeThreads.map(dueMs)) };

      const read = nextRead();
      if (read === undefined) return { type: "wait", untilMs: nowMs + slowEveryMs };
      states[thread % nodeCount] = { open: (states[thread % nodeCount]?.open ?? 0) + 1, sentMs: nowMs, thread };
      return { type: "operation", operation: { ...read, thread, intendedMs: nowMs, phase: "load" } };
    },
    update({ operation }) {
      const state = states[operation.thread % nodeCount];
      if (state !== undefined) state.open -= 1;
    },
  };
}

/** Lets the steady readers rest with the load, and send one read to each node with each burst. */
function withBursts(
  steady: Generator,
  nextRead: () => ClientRequest | undefined,
  nodes: readonly NodeName[],
  bursts: ReaderBursts,
): Generator {
  const nodeCount = nodes.length;
  /** For each node, the number of the last burst in which it got a read. */
  const burstCounts = new Map<number, number>();
  const threadsInBurst = new Set<number>();

  return {
    next(context) {
      if (!bursts.loadRests) return steady.next(context);

      const thread = context.freeThreads.find(
        (free) => burstCounts.get(free % nodeCount) !== bursts.countWithReads && !bursts.leavesOut(free, nodes),
      );
      const read = thread === undefined ? undefined : nextRead();
      if (thread === undefined || read === undefined) return { type: "wait", untilMs: null };

      burstCounts.set(thread % nodeCount, bursts.countWithReads);
      threadsInBurst.add(thread);
      return { type: "operation", operation: { ...read, thread, intendedMs: context.nowMs, phase: "load" } };
    },
    update(update) {
      if (!threadsInBurst.delete(update.operation.thread)) steady.update(update);
    },
  };
}

type ReaderBursts = Pick<Bursts, "countWithReads" | "loadRests" | "leavesOut" | "onChange">;
const noBursts: ReaderBursts = {
  countWithReads: 0,
  loadRests: false,
  leavesOut: () => false,
  onChange: () => undefined,
};

export interface BackgroundReaderOptions {
  readonly plan: Plan;
  readonly driver: Driver;
  readonly recorder: Recorder;
  readonly nodes: readonly NodeName[];
  readonly clientsRoute?: boolean;
  readonly workloads: readonly Pick<RunningWorkload, "workload" | "keys" | "setup" | "ownsKey">[];
  /** Tells when a fault has paused these readers too. Default: none does. */
  readonly changes?: Pick<LoadChanges, "paused">;
  /** Keeps these readers from the functions whose first success a fault must precede. Default: nothing does. */
  readonly withheld?: Pick<WithheldCalls, "appliedTo">;
  /** Default: the load never rests. */
  readonly bursts?: ReaderBursts;
}

/** The requests that read all keys of a workload now, and change nothing. */
function readsOf({ keys, setup }: BackgroundReaderOptions["workloads"][number]): readonly ClientRequest[] {
  const { declared } = setup ?? {};
  return declared?.finalReads.filter((request) => declared.reads.includes(request.function)) ?? getsOf(keys());
}

/** Runs the clients until `signal` aborts. Open reads then get one ordinary time-out. */
export async function runBackgroundReaders(options: BackgroundReaderOptions, signal: AbortSignal): Promise<void> {
  const { plan, driver, recorder, nodes, clientsRoute = false, workloads, changes = { paused: null } } = options;
  const { bursts = noBursts, withheld } = options;
  const restrained = (load: Generator): Generator => idleWhilePaused(withheld?.appliedTo(load) ?? load, changes);
  // A stale answer lasts only moments, so the readers do not spread over several workloads, but stay with the first.
  const served = workloads.find(
    (part) => hasReads(part.workload) && (part.setup?.declared === undefined || readsOf(part).length > 0),
  );
  if (served === undefined) return;

  const { declared } = served.setup ?? {};
  const reads = () => readsOf(served);
  const { concurrency, operation_timeout_ms: limitMs, recovery_bound_ms: boundMs, rate_per_s: rate } = plan;
  const longestFaultMs = Math.max(0, ...faultsOf(plan.nemesis).map((fault) => fault.for_ms));
  const steadyCount = steadyPerNode(plan, clientsRoute);

  /** A loop with `perNode` threads for each node. `first` is the number of reader threads that come before them. */
  const loopOf = (first: number, perNode: number, operationTimeoutMs: number): RunLoop => {
    const among = { firstThread: concurrency + first, threads: concurrency + (1 + steadyCount) * nodes.length };
    const size = { concurrency: perNode * nodes.length, among };
    return new RunLoop({ driver, recorder, nodes, clientsRoute, ...size, operationTimeoutMs });
  };

  const patientLoop = loopOf(0, 1, longestFaultMs + boundMs);
  bursts.onChange(patientLoop.wake);
  let cancelHangUp = (): void => undefined;
  const onEnd = (): void => {
    cancelHangUp = driver.at(driver.now() + limitMs * 1e6, () => patientLoop.hangUp());
  };
  signal.addEventListener("abort", onEnd, { once: true });

  const readSteadily = async (): Promise<void> => {
    // Only a read of a key that has just changed can show that its node is behind.
    let lastWrittenKey: JsonValue | undefined;
    const unsubscribe = recorder.subscribe((event) => {
      if (event.type !== "ok" || !served.ownsKey(event.key)) return;
      if (!(declared?.reads ?? ["get"]).includes(event.function) && !isRefusedCas(event)) lastWrittenKey = event.key;
    });

    const nextRead = () => reads().find(({ key }) => key === lastWrittenKey) ?? reads()[0];
    const everyMs = Math.max(quickEveryMs, rate === "max" ? 0 : (1000 * nodes.length) / (steadyShare * rate));
    const hangingMs = Math.max(everyMs, Math.ceil(limitMs / steadyCount));
    const load = steadyReads(nextRead, nodes.length, { everyMs, hangingMs });
    const loop = loopOf(nodes.length, steadyCount, limitMs);
    bursts.onChange(loop.wake);

    const generator = restrained(withBursts(load, nextRead, nodes, bursts));
    await loop.drive(generator, signal).finally(unsubscribe);
  };

  const patientReading = patientLoop.drive(restrained(patientReads(reads, limitMs, bursts)), signal);
  await Promise.all([patientReading, steadyCount > 0 && readSteadily()]);
  cancelHangUp();
}
