// One background reader per server reads through every fault on the same connection. Ordinary clients
// reconnect, but some systems serve stale values only on old connections, as ZooKeeper does after a
// pause.
import type { ClientRequest, Driver, NodeName, Plan } from "../../cluster/index.js";
import type { Recorder } from "../../history/index.js";
import { getsOf, type Generator, type WorkloadRun } from "../../workloads/index.js";
import { servingIn } from "../prepare.js";
import { RunLoop } from "../run-loop.js";
import type { PreparedTest } from "../test.js";

/** Rare enough to add no noticeable load. */
const slowEveryMs = 500;
/** Reads are frequent after a node returns, because stale values last only seconds. */
const quickEveryMs = 20;
const quickForMs = 3_000;

/** One per server, except in scripted, wrapped or simulated runs, which extra threads would alter. */
export function backgroundReaderCount(test: PreparedTest): number {
  const { system, on, workload } = test;
  if (!(workload.reads ?? ["get"]).some((name) => workload.functions.includes(name))) return 0;
  if (on.isVirtual === true || system.wrapDriver !== undefined || workload.floors !== undefined) return 0;
  return servingIn(test).servers.length;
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
      return {
        type: "operation",
        operation: { ...read, thread, intendedMs: nowMs, phase: "load" },
      };
    },
    update({ nowMs, operation: { thread, intendedMs } }) {
      const hadToWait = nowMs - intendedMs > waitedMs;
      const quickUntilMs = hadToWait ? nowMs + quickForMs : (due.get(thread)?.quickUntilMs ?? 0);
      due.set(thread, { atMs: nowMs + (nowMs < quickUntilMs ? quickEveryMs : slowEveryMs), quickUntilMs });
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
  const own = () => declared?.finalReads.filter((request) => declared.reads.includes(request.function));
  const { concurrency, operation_timeout_ms: waitedMs, recovery_bound_ms: boundMs } = plan;
  const longestFaultMs = Math.max(0, ...plan.nemesis.faults.map((fault) => fault.for_ms));
  const loop = new RunLoop({
    driver,
    recorder,
    nodes,
    clientsRoute,
    concurrency: nodes.length,
    among: { firstThread: concurrency, threads: concurrency + nodes.length },
    operationTimeoutMs: longestFaultMs + boundMs,
  });
  let hangUp = (): void => undefined;
  const onEnd = (): void => {
    hangUp = driver.at(driver.now() + waitedMs * 1e6, () => loop.hangUp());
  };
  signal.addEventListener("abort", onEnd, { once: true });
  await loop.drive(
    backgroundReads(() => own() ?? getsOf(run.keys), waitedMs),
    signal,
  );
  hangUp();
}
