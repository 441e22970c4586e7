// One background reader per server reads through every fault on the same connection. Ordinary clients
// reconnect, but some systems serve stale values only on old connections, as ZooKeeper does after a
// pause. Paced runs add steady readers, so that a node gets fresh reads while its other clients hang or back off.
import { isRefusedCas } from "../../../checker/index.js";
import type { ClientRequest, Driver, NodeName, Plan } from "../../../cluster/index.js";
import type { JsonValue, Recorder } from "../../../history/index.js";
import { timingOf } from "../../../nemesis/index.js";
import { getsOf, type Generator, type WorkloadRun } from "../../../workloads/index.js";
import { servingIn } from "../../prepare/prepare.js";
import { RunLoop } from "../run-loop.js";
import type { PreparedTest } from "../../prepare/test.js";

/** Rare enough to add no noticeable load. */
const slowEveryMs = 500;
/** Reads are frequent after a node returns, because stale values last only seconds. */
const quickEveryMs = 20;
const quickForMs = 3_000;

/** The steady readers add this share to the rate of the load, but a node gets no more than quick reads. */
const steadyShare = 0.25;

/** A client that routes cannot stay at one node. */
const steadyPerNode = (plan: Plan, clientsRoute: boolean): number =>
  timingOf(plan.nemesis) === "paced" && !clientsRoute ? 2 : 0;

/** Scripted, wrapped and simulated runs have none, because extra threads would alter them. */
export function backgroundReaderCount(test: PreparedTest): number {
  const { system, on, workload } = test;
  if (!(workload.reads ?? ["get"]).some((name) => workload.functions.includes(name))) return 0;
  if (on.isVirtual === true || system.wrapDriver !== undefined || workload.requirements !== undefined) return 0;
  const { servers, clientsRoute } = servingIn(test);
  return servers.length * (1 + steadyPerNode(test.plan, clientsRoute));
}

/** Generates endless reads. An answer slower than `waitedMs` means that the node has returned. */
function backgroundReads(reads: () => readonly ClientRequest[], waitedMs: number): Generator {
  const due = new Map<number, { readonly atMs: number; readonly quickUntilMs: number }>();
  let turn = 0;
  return {
    next({ nowMs, freeThreads }) {
      const known = reads();
      const atOf = (thread: number): number => due.get(thread)?.atMs ?? 0;
      const thread = freeThreads.find((one) => atOf(one) <= nowMs);
      if (thread === undefined) return { type: "wait", untilMs: Math.min(...freeThreads.map(atOf)) };
      const read = known[turn % known.length];
      if (read === undefined) return { type: "wait", untilMs: nowMs + slowEveryMs };
      turn += 1;
      return { type: "operation", operation: { ...read, thread, intendedMs: nowMs, phase: "load" } };
    },
    update({ nowMs, operation: { thread, intendedMs } }) {
      const hadToWait = nowMs - intendedMs > waitedMs;
      const quickUntilMs = hadToWait ? nowMs + quickForMs : (due.get(thread)?.quickUntilMs ?? 0);
      due.set(thread, { atMs: nowMs + (nowMs < quickUntilMs ? quickEveryMs : slowEveryMs), quickUntilMs });
    },
  };
}

/**
 * Gives each of `nodes` nodes a read every `everyMs`. While a node leaves one unanswered, its next one follows after
 * `hangingMs`. So its readers time out in turn, and one of them is always recent.
 */
function steadyReads(
  nextRead: () => ClientRequest | undefined,
  nodes: number,
  { everyMs, hangingMs }: Readonly<Record<"everyMs" | "hangingMs", number>>,
): Generator {
  const states = Array.from({ length: nodes }, () => ({ open: 0, sentMs: 0, thread: -1 }));
  const dueMs = (thread: number): number => {
    const { open = 0, sentMs = 0, thread: last } = states[thread % nodes] ?? {};
    // The readers take turns, so that each has a connection when a fault begins.
    return open > 0 ? sentMs + hangingMs : thread === last ? Infinity : sentMs + everyMs;
  };
  return {
    next({ nowMs, freeThreads }) {
      const thread = freeThreads.find((one) => dueMs(one) <= nowMs);
      if (thread === undefined) return { type: "wait", untilMs: Math.min(...freeThreads.map(dueMs)) };
      const read = nextRead();
      if (read === undefined) return { type: "wait", untilMs: nowMs + slowEveryMs };
      states[thread % nodes] = { open: (states[thread % nodes]?.open ?? 0) + 1, sentMs: nowMs, thread };
      return { type: "operation", operation: { ...read, thread, intendedMs: nowMs, phase: "load" } };
    },
    update({ operation }) {
      const state = states[operation.thread % nodes];
      if (state !== undefined) state.open -= 1;
    },
  };
}

export interface BackgroundReaderOptions {
  readonly plan: Plan;
  readonly driver: Driver;
  readonly recorder: Recorder;
  readonly nodes: readonly NodeName[];
  readonly clientsRoute?: boolean;
  readonly run: Pick<WorkloadRun, "keys" | "setup">;
}

/** Runs the clients until `signal` aborts. Open reads then get one ordinary time-out. */
export async function runBackgroundReaders(options: BackgroundReaderOptions, signal: AbortSignal): Promise<void> {
  const { plan, driver, recorder, nodes, clientsRoute = false, run } = options;
  const { declared } = run.setup ?? {};
  const reads = () =>
    declared?.finalReads.filter((request) => declared.reads.includes(request.function)) ?? getsOf(run.keys);
  const { concurrency, operation_timeout_ms: waitedMs, recovery_bound_ms: boundMs, rate_per_s: rate } = plan;
  const longestFaultMs = Math.max(0, ...plan.nemesis.faults.map((fault) => fault.for_ms));
  const steady = steadyPerNode(plan, clientsRoute);
  const loopOf = (first: number, perNode: number, operationTimeoutMs: number): RunLoop => {
    const among = { firstThread: concurrency + first, threads: concurrency + (1 + steady) * nodes.length };
    const size = { concurrency: perNode * nodes.length, among };
    return new RunLoop({ driver, recorder, nodes, clientsRoute, ...size, operationTimeoutMs });
  };
  const patient = loopOf(0, 1, longestFaultMs + boundMs);
  let hangUp = (): void => undefined;
  const onEnd = (): void => {
    hangUp = driver.at(driver.now() + waitedMs * 1e6, () => patient.hangUp());
  };
  signal.addEventListener("abort", onEnd, { once: true });
  const readSteadily = async (): Promise<void> => {
    // Only a read of a key that has just changed can show that its node is behind.
    let written: JsonValue | undefined;
    const unsubscribe = recorder.subscribe((event) => {
      if (event.type === "ok" && !(declared?.reads ?? ["get"]).includes(event.function) && !isRefusedCas(event))
        written = event.key;
    });
    const nextRead = () => reads().find(({ key }) => key === written) ?? reads()[0];
    const everyMs = Math.max(quickEveryMs, rate === "max" ? 0 : (1000 * nodes.length) / (steadyShare * rate));
    const load = steadyReads(nextRead, nodes.length, { everyMs, hangingMs: Math.max(everyMs, waitedMs / steady) });
    await loopOf(nodes.length, steady, waitedMs).drive(load, signal).finally(unsubscribe);
  };
  await Promise.all([patient.drive(backgroundReads(reads, waitedMs), signal), steady > 0 && readSteadily()]);
  hangUp();
}
