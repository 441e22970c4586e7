// Takes correct runs of a schedule with two jobs, and damages their evidence in general ways. No such run may be plainly valid.
// The calls pass through the real outside service, and the whole judge gives the verdict.
import { expect, test } from "vitest";
import { judge } from "../../../checker/index.js";
import { smallRun, type SmallOperation } from "../../../checker/testing/small-run.js";
import { createRandom, type Random } from "../../../common/index.js";
import type { HistoryEvent, JsonValue } from "../../../history/index.js";
import { cases } from "../../../test/testing/cases.js";
import { deliveries, effectsAwaited, serviceCalled } from "../effects/events.js";
import { Desk } from "../outside-service/desk.js";
import type { ServiceRequest } from "../outside-service/request.js";
import { oncePerPeriod } from "./schedule.js";

const nodes = ["n1", "n2"];
const key = "k0";
const periodMs = 200;
const endMs = 7_000;
const nsOf = (ms: number): number => ms * 1e6;
const dueMsAt = (ms: number): number => 1_800_000_000_000 + ms;

interface Run {
  readonly operations: readonly SmallOperation[];
  /** The ticks, unless the client lists them. */
  readonly calls: readonly { readonly atMs: number; readonly request: ServiceRequest }[];
}

function drawCorrectRun(random: Random): Run {
  const input = { period_ms: periodMs, promise: random.pick(deliveries) };
  const duesMs = Array.from({ length: random.integer(30, 34) }, (_, index) => periodMs * (index + 1));
  const operationAt = (from: number, node: string) => ({
    key,
    input,
    from,
    to: from + 5,
    node,
    outcome: "ok" as const,
  });
  const probes = Array.from({ length: 80 }, (_, index) => ({
    ...operationAt(10 + 50 * index, nodes[index % 2] ?? ""),
    function: "scheduler",
    output: null,
  }));

  if (random.chance(0.5)) {
    const calls = duesMs.flatMap((dueMs, index) =>
      ["/reports", "/invoices"].map((target) => {
        const body = JSON.stringify({ scheduled_at: dueMsAt(dueMs) });
        const request = { caller: nodes[(index >> 3) % 2] ?? "", method: "POST", target, headers: {}, body };
        return { atMs: dueMs + random.integer(1, 20), request };
      }),
    );
    return { operations: probes, calls };
  }

  const listings = [20, 2_020, endMs - 2_100, endMs - 100].flatMap((from) =>
    nodes.map((node) => ({
      ...operationAt(from, node),
      function: "ticks",
      output: duesMs.filter((dueMs) => dueMs < from).map(dueMsAt),
      isFinalRead: from > endMs - 2_200,
    })),
  );
  return { operations: [...probes, ...listings], calls: [] };
}

async function verdictOf({ operations, calls }: Run, correct: Run) {
  const events: Exclude<HistoryEvent, { type: "header" }>[] = [];
  const desk = new Desk();
  for (const { atMs, request } of calls) {
    desk.onCall = (call) => events.push({ time: nsOf(atMs), ...serviceCalled.of(call) });
    await desk.take(request);
  }

  const reads = correct.calls.length === 0 ? ["ticks"] : [];
  const finalReads = reads.map((name) => ({ function: name, key, input: correct.operations[0]?.input ?? null }));
  const others = [
    { type: "phase", time: 0, phase: "load" } as const,
    ...events,
    ...(["heal", "quiet", "final-read"] as const).map(
      (phase) => ({ type: "phase", time: nsOf(endMs - 2_200), phase }) as const,
    ),
    { time: nsOf(endMs - 50), ...effectsAwaited.of({ outcome: "arrived", bound_ms: 30_000 }) },
    { type: "phase", time: nsOf(endMs), phase: "end" } as const,
  ];

  return judge({
    mode: "run",
    events: smallRun(operations, others, nsOf(1)),
    checker: oncePerPeriod,
    initial: null,
    nodes,
    keys: [key],
    groups: [{ group: 0, members: nodes }],
    setup: { keys: [key], options: {}, declared: { functions: ["scheduler", ...reads], reads, finalReads } },
    corruptions: { count: 0 },
  });
}

type Damage = (run: Run, random: Random) => Run;

/** Changes all operations of one kind: those of a function, or those through a node. A change to null drops them. */
const ofOperations =
  (change: Partial<SmallOperation> | null, by: "function" | "node"): Damage =>
  (run, random) => {
    const kind = random.pick([...new Set(run.operations.map((operation) => operation[by]))]);
    const operations = run.operations.flatMap((operation) => {
      if (operation[by] !== kind) return operation;
      return change === null ? [] : { ...operation, ...change };
    });
    return { ...run, operations };
  };

/** Changes all calls of one job, or all calls of one node. */
const ofCalls =
  (change: Partial<ServiceRequest>, by: "target" | "caller"): Damage =>
  (run, random) => {
    if (run.calls.length === 0) return run;

    const kind = random.pick(run.calls).request[by];
    const calls = run.calls.map((call) =>
      call.request[by] === kind ? { ...call, request: { ...call.request, ...change } } : call,
    );
    return { ...run, calls };
  };

/** Changes the listings of all nodes, or of one. */
const ofListings =
  (change: (times: readonly JsonValue[]) => JsonValue, through: readonly string[]): Damage =>
  (run) => {
    if (run.calls.length > 0) return run;

    const operations = run.operations.map((operation) =>
      Array.isArray(operation.output) && through.includes(operation.node ?? "")
        ? { ...operation, output: change(operation.output) }
        : operation,
    );
    return { ...run, operations };
  };

const timeout = { outcome: "info", output: null } as const;
const rejected = { forward: async () => ({ status: 401, body: "" }) };

const damages: Readonly<Record<string, Damage>> = {
  "all answers to one function are lost": ofOperations(timeout, "function"),
  "all requests of one function are refused": ofOperations({ outcome: "fail", output: null }, "function"),
  "one function is never sent": ofOperations(null, "function"),
  "one node never answers": ofOperations(timeout, "node"),
  "all calls of one job are garbled": ofCalls({ body: "\0\0\0" }, "target"),
  "all calls of one node are garbled": ofCalls({ body: "\0\0\0" }, "caller"),
  "all calls of one job are unreadable": ofCalls({ body: null }, "target"),
  "all calls of one node are unreadable": ofCalls({ body: null }, "caller"),
  "the mock rejects all calls of one job": ofCalls(rejected, "target"),
  "the mock rejects all calls of one node": ofCalls(rejected, "caller"),
  "all listings are empty": ofListings(() => null, nodes),
  "all listings are garbled": ofListings((times) => times.map(() => "\0\0\0"), nodes),
  "one replica lists nothing": ofListings(() => [], ["n2"]),
  "one replica stays different": ofListings((times) => times.toSpliced(1, 1), ["n2"]),
};

const seeds = Array.from({ length: cases(200, 12) }, (_, index) => index + 1);

test("each undamaged run is plainly valid", async () => {
  for (const seed of seeds) {
    const run = drawCorrectRun(createRandom(seed, "run"));

    const { valid, warnings, summary } = await verdictOf(run, run);

    expect({ valid, warnings }, `seed ${seed}: ${summary}`).toEqual({ valid: true, warnings: [] });
  }
});

test.each(Object.entries(damages))("no run is plainly valid if %s", async (_, damage) => {
  let damagedCount = 0;
  for (const seed of seeds) {
    const correct = drawCorrectRun(createRandom(seed, "run"));
    const run = damage(correct, createRandom(seed, "damage"));
    if (run === correct) continue;

    damagedCount += 1;
    const { valid, warnings } = await verdictOf(run, correct);
    expect({ valid, warnings }, `seed ${seed}`).not.toEqual({ valid: true, warnings: [] });
  }

  expect(damagedCount).toBeGreaterThan(0);
});
