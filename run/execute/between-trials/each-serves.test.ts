// Drives the real sweeps and the check against three servers in memory, on a clock that moves only during a wait.
import { describe, expect, test } from "vitest";
import { nodeNames, servingOf, type NodeName, type System } from "../../../cluster/index.js";
import { noProcess, type FaultStage, type HistoryEvent } from "../../../history/index.js";
import { getsOf, type Generator } from "../../../workloads/index.js";
import type { CheckContext, Outage } from "./check.js";
import { eachServesCheck } from "./each-serves.js";
import { TrialChecks } from "./index.js";
import { SweptLoad } from "./swept-load.js";

const nodes = nodeNames(3);
const boundMs = 4_000;

/** Gets operations such as "n2 get a", and the time since the heal. Returns the error, or null for a success. */
type ErrorOf = (operation: string, sinceHealMs: number) => string | null;

interface Circumstances {
  readonly system?: Pick<System, "onlyLeaderServes" | "clientsRoute">;
  /** The keys of a sweep. A workload such as a queue has none. */
  readonly keys?: readonly string[];
  /** The kind of the trial's fault, which aims at n3. */
  readonly kind?: string;
  readonly members?: readonly NodeName[];
  /** The threads that the workload uses. */
  readonly threads?: readonly number[];
  /** How long the load runs between the check and the next trial. */
  readonly gapMs?: number;
}

/** Runs a load for a moment, then one fault, the wait for the system, and the check. */
async function afterTrial(errorOf: ErrorOf, circumstances: Circumstances = {}) {
  const {
    system = {},
    keys = ["a", "b", "c"],
    kind = "partition",
    members = nodes,
    threads = [0, 1, 2],
    gapMs = 0,
  } = circumstances;
  const { signal } = new AbortController();
  const healMs = 100;
  let nowMs = 0;
  const outages: Outage[] = [];
  const puts: Generator = {
    next: ({ freeThreads: [thread = 0] }) =>
      threads.includes(thread)
        ? {
            type: "operation",
            operation: { function: "put", key: "a", input: 1, thread, intendedMs: 0, phase: "load" },
          }
        : { type: "wait", untilMs: null },
    update: () => undefined,
  };

  function record(event: object): void {
    const timed = { ...event, time: nowMs * 1e6 } as HistoryEvent;
    checks.see(timed);
    load.see(timed);
  }

  async function delay(ms: number): Promise<void> {
    nowMs += ms;
    for (const [thread, node] of nodes.entries()) {
      const step = load.next({ nowMs, freeThreads: [thread], keepGoing: true });
      if (step.type !== "operation") continue;

      const { operation } = step;
      const error = errorOf(`${node} ${operation.function} ${operation.key as string}`, nowMs - healMs);
      const outcome = error === null ? "ok" : "fail";
      record({ type: "invoke", process: thread, node });
      record({ type: outcome, process: thread, error });
      load.update({ nowMs, operation, reply: { outcome, output: null, error, attempts: 1, systemIndex: null } });
    }
  }

  const runtime = { nowMs: () => nowMs, delay };
  const serving = servingOf(system, nodes);
  const load = new SweptLoad({
    load: puts,
    endsWithFaults: true,
    workloads: [{ reads: () => getsOf(keys), readFunctions: keys.length > 0 ? ["get"] : [], ownsThread: () => true }],
    readsThroughAll: true,
    serving,
    runtime,
    boundMs,
    onStall: () => expect.unreachable("the other servers answer"),
  });
  const context = {
    plan: { recovery_bound_ms: boundMs },
    system,
    serving,
    runtime,
    cluster: { nodes },
    watch: { groups: () => [{ group: 0, members }] },
    recording: { nowNs: () => nowMs * 1e6 },
    resumeSweep: () => load.resumeSweep(),
    requestBurst: () => undefined,
    onOutage: (outage: Outage) => outages.push(outage),
  };
  const checks = new TrialChecks(context as unknown as CheckContext, [eachServesCheck]);

  await delay(10);
  nowMs = healMs;
  const stages: readonly FaultStage[] = ["requested", "confirmed-on", "heal-requested", "confirmed-off"];
  for (const stage of stages)
    record({ type: "fault", fault: 0, stage, kind, spec: { kind }, targets: ["n3"], evidence: {} });

  await checks.afterSequence(signal);
  await load.untilServed(signal);
  await checks.afterTrial(0, { signal, stopped: signal });
  for (let passedMs = 0; passedMs < gapMs; passedMs += 10) await delay(10);
  if (!checks.hasOutage) await checks.beforeLaterTrial(signal);
  return { outages, skipped: checks.skipped.map(({ because }) => because), waitedMs: nowMs - healMs };
}

/** Operations that begin with this text fail from the heal on. */
const failing =
  (prefix: string, error = "no leader", forMs = Infinity): ErrorOf =>
  (operation, sinceHealMs) =>
    operation.startsWith(prefix) && sinceHealMs >= 0 && sinceHealMs < forMs ? error : null;

describe("a node that was never restarted misses the bound", () => {
  test.for<[string, ErrorOf, Circumstances, string]>([
    ["if it refuses all clients", failing("n3"), {}, "n3"],
    ["if it cannot read one key", failing("n3 get b"), {}, "n3"],
    ["if the fault had another target", failing("n2"), {}, "n2"],
    ["if the workload has no reads", failing("n3"), { keys: [] }, "n3"],
    ["if it has refused since its boot", (operation) => (operation.startsWith("n3") ? "no leader" : null), {}, "n3"],
    [
      "if it gives up in the gap before the next trial",
      (operation, sinceHealMs) => (operation.startsWith("n3") && sinceHealMs > 500 ? "no leader" : null),
      { gapMs: 1_000 },
      "n3",
    ],
  ])("%s", async ([, errorOf, circumstances, node]) => {
    const { outages, waitedMs } = await afterTrial(errorOf, circumstances);

    expect(outages).toEqual([{ notServing: [node] }]);
    expect(waitedMs).toBeGreaterThanOrEqual(boundMs);
  });
});

test("a node that serves late, but within the bound, is waited for", async () => {
  const { outages, skipped, waitedMs } = await afterTrial(failing("n3", "no leader", 3_500));

  expect([outages, skipped]).toEqual([[], []]);
  expect(waitedMs).toBeGreaterThanOrEqual(3_500);
});

describe("the next trial need not wait", () => {
  test.for<[string, ErrorOf, Circumstances]>([
    ["for healthy nodes", () => null, {}],
    ["for a follower, if only the leader serves", failing("n3"), { system: { onlyLeaderServes: true } }],
    ["for the first contact of a client that routes", failing("n3"), { system: { clientsRoute: true } }],
    ["for a node that has left its group", failing("n3"), { members: nodes.slice(0, 2) }],
    ["for a node whose files were damaged", failing("n3"), { kind: "damage-file" }],
    ["for a node whose disk was full", failing("n3"), { kind: "disk-full" }],
  ])("%s", async ([, errorOf, circumstances]) => {
    const { outages, skipped, waitedMs } = await afterTrial(errorOf, circumstances);

    expect([outages, skipped]).toEqual([[], []]);
    expect(waitedMs).toBeLessThan(100);
  });
});

describe("the check accuses nobody, and is listed as left out,", () => {
  const tooFew = "the load made too few requests";

  test.for<[string, ErrorOf, Circumstances, string]>([
    ["if the load does not reach a node", () => null, { keys: [], threads: [0, 1] }, tooFew],
    ["if the requests never left the client", failing("n3", noProcess), {}, tooFew],
  ])("%s", async ([, errorOf, circumstances, because]) => {
    expect(await afterTrial(errorOf, circumstances)).toMatchObject({ outages: [], skipped: [because] });
  });
});
