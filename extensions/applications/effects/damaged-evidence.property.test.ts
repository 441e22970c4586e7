// Takes correct runs of an application, and damages their evidence in general ways. No such run may be plainly valid.
// The calls pass through the real outside service, and the whole judge gives the verdict.
import { expect, test } from "vitest";
import { judge } from "../../../checker/index.js";
import { smallRun, type SmallOperation } from "../../../checker/testing/small-run.js";
import { createRandom, type Random } from "../../../common/index.js";
import type { HistoryEvent, JsonValue } from "../../../history/index.js";
import { cases } from "../../../test/testing/cases.js";
import { Desk } from "../outside-service/desk.js";
import type { ServiceRequest } from "../outside-service/request.js";
import { effectsModel } from "./checker.js";
import { deliveries, effectsAwaited, effectsPromised, serviceCalled, type EffectsPromise } from "./events.js";

const nodes = ["n1", "n2"];
const keys = ["k0", "k1"];
const endMs = 7_000;
const nsOf = (ms: number): number => ms * 1e6;

/** One call of the application. `{charge}` in its target stands for the provider's id of the same job. */
interface Call {
  readonly atMs: number;
  readonly id: number;
  readonly step: "charge" | "capture";
  readonly request: ServiceRequest;
}

interface Run {
  readonly promise: EffectsPromise;
  readonly operations: readonly SmallOperation[];
  readonly calls: readonly Call[];
}

function drawCorrectRun(random: Random): Run {
  const source = random.pick(["service", "client"] as const);
  const hasCaptures = random.chance(0.5);
  const routes = source === "service" && hasCaptures ? ["POST /charges", "POST /charges/*/capture"] : undefined;
  const promise = { delivery: random.pick(deliveries), ordered: random.chance(0.5), source, routes };

  const submits = Array.from({ length: random.integer(40, 60) }, (_, index) => ({
    function: "submit",
    key: keys[index % 2] ?? "",
    input: 1_100_000_001 + index,
    output: null,
    from: 10 + 50 * index,
    to: 15 + 50 * index,
    outcome: index > 8 && random.chance(0.03) ? ("info" as const) : ("ok" as const),
    node: index < 4 ? (nodes[index >> 1] ?? "") : random.pick(nodes),
  }));

  const calls = submits.flatMap(({ input: id, to }): readonly Call[] => {
    const request = { caller: random.pick(nodes), method: "POST", headers: {} };
    const charge = { ...request, target: "/charges", body: JSON.stringify({ order: id }) };
    const capture = { ...request, target: "/charges/{charge}/capture", body: "" };
    const first = { atMs: to + 5, id, step: "charge", request: charge } as const;
    return hasCaptures ? [first, { atMs: to + 10, id, step: "capture", request: capture }] : [first];
  });
  if (source === "service") return { promise, operations: submits, calls };

  // A run lists the effects again and again while it waits at its end.
  const listings = [endMs - 2_100, endMs - 100].flatMap((from) =>
    nodes.flatMap((node) =>
      keys.map((key) => {
        const output = submits.filter((submit) => submit.key === key).map(({ input }) => input);
        const listing = { function: "effects", key, input: null, output, from, to: from + 10, node };
        return { ...listing, outcome: "ok" as const, isFinalRead: true };
      }),
    ),
  );
  return { promise, operations: [...submits, ...listings], calls: [] };
}

async function recordOf(calls: readonly Call[]) {
  const events: Exclude<HistoryEvent, { type: "header" }>[] = [];
  const chargesById = new Map<number, string>();
  const desk = new Desk();

  for (const { atMs, id, request } of calls) {
    desk.onCall = (call) => events.push({ time: nsOf(atMs), ...serviceCalled.of(call) });
    const answer = await desk.take({
      ...request,
      target: request.target.replace("{charge}", chargesById.get(id) ?? "ch_0000"),
    });
    const charge = /call_\d+/.exec(String(answer?.body))?.[0];
    if (charge !== undefined && !chargesById.has(id)) chargesById.set(id, charge);
  }
  return events;
}

async function verdictOf({ promise, operations, calls }: Run) {
  const reads = promise.source === "client" ? ["effects"] : [];
  const finalReads = reads.flatMap((name) => keys.map((key) => ({ function: name, key, input: null })));
  const others = [
    { type: "phase", time: 0, phase: "load" } as const,
    { time: 0, ...effectsPromised.of(promise) },
    ...(await recordOf(calls)),
    ...(["heal", "quiet", "final-read"] as const).map(
      (phase) => ({ type: "phase", time: nsOf(endMs - 2_200), phase }) as const,
    ),
    { time: nsOf(endMs - 50), ...effectsAwaited.of({ outcome: "arrived", bound_ms: 30_000 }) },
    { type: "phase", time: nsOf(endMs), phase: "end" } as const,
  ];

  return judge({
    mode: "run",
    events: smallRun(operations, others, nsOf(1)),
    checker: effectsModel.checker,
    initial: null,
    nodes,
    keys,
    groups: [{ group: 0, members: nodes }],
    setup: { keys, options: {}, declared: { functions: ["submit", ...reads], reads, finalReads } },
    corruptions: { count: 0 },
  });
}

type Damage = (run: Run, random: Random) => Run;

/** Changes all operations of one kind: those of a function, or those through a node. A change to null drops them. */
function ofOperations(
  change: (operation: SmallOperation) => Partial<SmallOperation> | null,
  by: "function" | "node",
): Damage {
  return (run, random) => {
    const kind = random.pick([...new Set(run.operations.map((operation) => operation[by]))]);
    const operations = run.operations.flatMap((operation) => {
      const changes = operation[by] === kind ? change(operation) : {};
      return changes === null ? [] : { ...operation, ...changes };
    });
    return { ...run, operations };
  };
}

/** Changes all calls of one step, or all calls of one worker. A change to null drops them. */
function ofCalls(change: Partial<ServiceRequest> | null, by: "step" | "caller"): Damage {
  return (run, random) => {
    if (run.calls.length === 0) return run;

    const kindOf = (call: Call): string => (by === "step" ? call.step : call.request.caller);
    const kind = kindOf(random.pick(run.calls));
    const calls = run.calls.flatMap((call) => {
      if (kindOf(call) !== kind) return call;
      return change === null ? [] : { ...call, request: { ...call.request, ...change } };
    });
    return { ...run, calls };
  };
}

/** Changes the final listings of all nodes, or of one. */
function ofListings(change: (ids: readonly JsonValue[]) => JsonValue, through: readonly string[]): Damage {
  return (run) => {
    if (run.promise.source === "service") return run;

    const operations = run.operations.map((operation) =>
      Array.isArray(operation.output) && through.includes(operation.node ?? "")
        ? { ...operation, output: change(operation.output) }
        : operation,
    );
    return { ...run, operations };
  };
}

const timesOut = () => ({ outcome: "info", output: null }) as const;
const garbled = { target: "/charges/x0000x/capture", body: "\0\0\0" };

const damages: Readonly<Record<string, Damage>> = {
  "all answers to one function are lost": ofOperations(timesOut, "function"),
  "all requests of one function are refused": ofOperations(() => ({ outcome: "fail", output: null }), "function"),
  "one function is never sent": ofOperations(() => null, "function"),
  "one node never answers": ofOperations(timesOut, "node"),
  "all calls of one step are lost": ofCalls(null, "step"),
  "all calls of one step are garbled": ofCalls(garbled, "step"),
  "all calls of one worker are garbled": ofCalls(garbled, "caller"),
  "all calls of one worker are unreadable": ofCalls({ body: null }, "caller"),
  "the mock rejects all calls of one step": ofCalls({ forward: async () => ({ status: 500, body: "" }) }, "step"),
  "the mock rejects all calls of one worker": ofCalls({ forward: async () => ({ status: 401, body: "" }) }, "caller"),
  "all listings are empty": ofListings(() => null, nodes),
  "all listings are garbled": ofListings((ids) => ids.map((id) => Number(id) + 1_000), nodes),
  "one replica lists nothing": ofListings(() => [], ["n2"]),
  "one replica stays different": ofListings((ids) => ids.toSpliced(1, 1), ["n2"]),
};

const seeds = Array.from({ length: cases(200, 16) }, (_, index) => index + 1);

test("each undamaged run is plainly valid", async () => {
  for (const seed of seeds) {
    const { valid, warnings, summary } = await verdictOf(drawCorrectRun(createRandom(seed, "run")));

    expect({ valid, warnings }, `seed ${seed}: ${summary}`).toEqual({ valid: true, warnings: [] });
  }
});

test.each(Object.entries(damages))("no run is valid if %s", async (_, damage) => {
  let damagedCount = 0;
  for (const seed of seeds) {
    const correct = drawCorrectRun(createRandom(seed, "run"));
    const run = damage(correct, createRandom(seed, "damage"));
    if (run === correct) continue;

    damagedCount += 1;
    expect((await verdictOf(run)).valid, `seed ${seed}: ${JSON.stringify(run.promise)}`).not.toBe(true);
  }

  expect(damagedCount).toBeGreaterThan(0);
});

test("no run is plainly valid if one node refuses all requests", async () => {
  const damage = ofOperations(() => ({ outcome: "fail", output: null }), "node");

  for (const seed of seeds) {
    const { valid, warnings } = await verdictOf(
      damage(drawCorrectRun(createRandom(seed, "run")), createRandom(seed, "damage")),
    );

    expect(valid !== true || warnings.some((warning) => warning.includes("accepted no submit")), `seed ${seed}`).toBe(
      true,
    );
  }
});
