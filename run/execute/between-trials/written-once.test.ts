// Drives the keys that are written once against replicas in memory, on a clock that the test moves.
import { expect, onTestFinished, test, vi } from "vitest";
import type { Violation } from "../../../checker/index.js";
import { nodeName, type Invocation, type System } from "../../../cluster/index.js";
import type { JsonValue, Outcome } from "../../../history/index.js";
import { builtInWorkloads, defineWorkload, formOf, type Workload } from "../../../workloads/index.js";
import type { PreparedTest } from "../../prepare/test.js";
import { writeOnce } from "./written-once.js";
import { gapsOfWrittenOnce } from "../../judge/not-tested/entries.js";
import { bank } from "../../../extensions/objects/workloads/native/bank.js";
import { listAppend } from "../../../extensions/transactions/workloads.js";
import { log } from "../../../extensions/streams/log/workload.js";
import { mutex } from "../../../extensions/objects/workloads/mutex.js";
import { set } from "../../../extensions/objects/workloads/set.js";
import { watch } from "../../../extensions/streams/watch/index.js";

const { register } = builtInWorkloads;
const { signal } = new AbortController();

function begin(workload: Workload = register, system: Partial<System> = {}, isVirtual = false) {
  const startMs = Date.now();
  const world = {
    stored: new Map<JsonValue, JsonValue>(),
    sent: [] as Invocation[],
    live: [] as Violation[],
    writesRest: false,
    outcomeOf: (() => "ok") as (request: Invocation) => Outcome,
    outputOf: (_: Invocation, value: JsonValue): JsonValue => value,
  };
  const plan = { nodes: 3, seed: 1, operation_timeout_ms: 100, recovery_bound_ms: 2_000, consistency: "serializable" };
  const prepared = {
    system: { functions: ["get", "put"], initialValue: null, ...system },
    on: { isVirtual },
    workload,
    plan,
  };
  const keys = writeOnce(prepared as unknown as PreparedTest, {
    firstThread: 9,
    writesRest: () => world.writesRest,
    onViolation: (violation) => void world.live.push(violation),
    runtime: { delay: (ms) => new Promise((resolve) => setTimeout(resolve, ms)) },
    driver: {
      now: () => (Date.now() - startMs) * 1e6,
      retire: () => undefined,
      invoke(request, events) {
        world.sent.push(request);
        const outcome = world.outcomeOf(request);
        if (request.function === "put" && outcome === "ok") world.stored.set(request.key, request.input);
        const output =
          request.function === "get" ? world.outputOf(request, world.stored.get(request.key) ?? null) : null;
        events.done({ outcome, output, error: null, attempts: 1, systemIndex: null });
      },
    },
  });
  onTestFinished(() => keys?.over.abort());
  /** The load has written so often through n2. */
  async function load(writes: number): Promise<void> {
    const common = { time: 0, process: 1, function: workload === watch ? "put-entry" : "put", key: "k0" };
    for (let write = 0; write < writes; write++) {
      keys?.see({ ...common, type: "invoke", thread: 1, node: "n2", input: 1, phase: "load" });
      keys?.see({ ...common, type: "ok", output: null });
      if (write % 8 === 0) await vi.advanceTimersByTimeAsync(10);
    }
  }
  /** Returns how long it took. */
  async function timed(work: Promise<void> | undefined): Promise<number> {
    const beganMs = Date.now();
    const state = { isDone: false };
    void work?.then(() => {
      state.isDone = true;
    });
    while (!state.isDone) await vi.advanceTimersByTimeAsync(10);
    return Date.now() - beganMs;
  }
  return Object.assign(world, {
    keys,
    load,
    sweep: () => timed(keys?.beginSweep()(signal)),
    end: () => timed(keys?.readFinally(signal)),
    found: (isUnsettled = false) => keys?.checker.check({ isUnsettled }).violations ?? [],
    notTested: () => keys && gapsOfWrittenOnce(keys.coverage).map(({ id }) => id),
  });
}

const lacking =
  (node: string, ...keys: readonly string[]) =>
  (request: Invocation, value: JsonValue) =>
    request.node === node && keys.some((key) => key === request.key) ? null : value;

test("a replica that has skipped writes is found by the next sweep, and named", async () => {
  const run = begin();
  await run.load(40);
  run.outputOf = lacking("n3", "once3", "once5");
  await run.sweep();
  expect(run.live[0]?.class).toBe("stale read");
  await run.end();
  expect(run.found()).toMatchObject([{ class: "lost write", fingerprint: "lost write/written-once/get" }]);
  expect(run.found()[0]?.message).toMatch(
    /^n3 lacks once3, which was written once and acknowledged by n\d at 0\.020 s: a get at 0\.050 s returned null instead of 3\. Its last get, at 1\.\d+ s, lacked it\. The same holds for 1 more key\. Minos writes such keys beside the workload/,
  );
  expect(run.found(true)).toMatchObject([{ class: "stale read" }]);
});

test.each([
  [register, "for a while", ["stale read"]],
  [watch, "for a while", []],
  [watch, "for good", ["lost write"]],
])("a node that lacks a key is judged by the promise of the workload (%#)", async (workload, how, classes) => {
  const run = begin(workload);
  await run.load(16);
  run.outputOf = lacking("n3", "once2");
  await run.sweep();
  if (how === "for a while")
    setTimeout(() => {
      run.outputOf = lacking("n3");
    }, 500);
  await run.end();
  expect(run.found().map((one) => one.class)).toEqual(classes);
  expect(run.live.length > 0).toBe(workload === register);
});

test("each key is put once, through a node that takes writes, and only acknowledged ones are read", async () => {
  const run = begin();
  run.outcomeOf = ({ key }) => (key === "once2" ? "info" : key === "once3" ? "fail" : "ok");
  await run.load(32);
  await run.end();
  const sent = (name: string) =>
    run.sent.filter((one) => one.function === name).map(({ node, key }) => [node, key].join(" "));
  expect(sent("put")).toEqual(["n2 once1", "n2 once2", "n2 once3", "n2 once4"]);
  expect(sent("get").toSorted()).toEqual(["n1 once1", "n1 once4", "n2 once1", "n2 once4", "n3 once1", "n3 once4"]);
  expect([run.found(), run.notTested()]).toEqual([[], ["large-values"]]);
});

test("no key is put while a fault asks for a moment without writes", async () => {
  const run = Object.assign(begin(watch), { writesRest: true });
  await run.load(16);
  expect(run.sent).toEqual([]);
});

test("values range from a few bytes to kilobytes, and a sweep reads few old ones again", async () => {
  const run = begin(register, { maxValueBytes: 2 ** 15 });
  await run.load(8 * 100);
  const sizes = [...run.stored.values()].map((value) => (value as string).length).toSorted((one, other) => one - other);
  expect([sizes[0], sizes[50], sizes[99]].map((size) => Math.floor(Math.log10(size ?? 0)))).toEqual([0, 1, 3]);
  await run.sweep();
  run.sent.length = 0;
  await run.sweep();
  expect([run.sent.length, run.notTested()]).toEqual([3 * 6, []]);
  run.outputOf = (_, value) => (value as string).slice(0, 512);
  await run.end();
  expect(run.found()[0]?.class).toBe("value from nowhere");
});

test("after damage, each key is read through the damaged node, once", async () => {
  const run = begin();
  await run.load(8 * 100);
  await run.sweep();
  const readsAt = (node: string) => new Set(run.sent.filter((one) => one.node === node).map(({ key }) => key)).size;
  const stage = {
    fault: 0,
    stage: "confirmed-on",
    kind: "damage-file",
    spec: { kind: "damage-file" },
    evidence: {},
  } as const;
  run.keys?.see({ type: "fault", time: 0, targets: ["n3"], ...stage });
  for (const expected of [100, 6]) {
    run.sent.length = 0;
    await run.sweep();
    expect([readsAt("n1"), readsAt("n3")]).toEqual([6, expected]);
  }
});

test("a silent node delays one sweep, is listed as not tested, and is read when it returns", async () => {
  const run = begin();
  await run.load(16);
  run.outcomeOf = ({ node }) => (node === "n3" ? "fail" : "ok");
  expect(await run.sweep()).toBeGreaterThanOrEqual(500);
  expect(await run.sweep()).toBeLessThan(50);
  expect(run.notTested()).toContain("skipped-writes");
  Object.assign(run, { outcomeOf: () => "ok", outputOf: lacking("n3", "once1") });
  await vi.advanceTimersByTimeAsync(200);
  expect(run.live[0]?.message).toMatch(/^n3 lacks once1/);
});

test("followers that refuse delay nothing if only the leader serves", async () => {
  const run = begin(register, { onlyLeaderServes: true });
  run.outcomeOf = ({ node }) => (node === "n2" ? "ok" : "fail");
  await run.load(16);
  expect(await run.end()).toBeLessThan(50);
  expect(run.notTested()).not.toContain("skipped-writes");
});

test("no node is named if the clients route", async () => {
  const run = begin(register, { clientsRoute: true });
  await run.load(16);
  run.outputOf = lacking("n1", "once2");
  await run.sweep();
  expect(run.found()[0]?.message).toMatch(/^The system lacks once2/);
});

test("a store of registers that loses every such key has lost writes", async () => {
  const run = begin();
  run.outputOf = () => null;
  await run.load(40);
  await run.end();

  expect(run.found().map((violation) => violation.class)).toEqual(["lost write", "lost write", "lost write"]);
});

test("a lost key counts even if its put is the only one that was answered", async () => {
  const run = begin();
  run.outcomeOf = (request) => (request.function === "put" && request.key !== "once3" ? "info" : "ok");
  run.outputOf = () => null;
  await run.load(40);
  await run.end();

  expect(run.found()[0]?.message).toContain("lacks once3");
});

test("under another workload, a get that never shows such a key makes the run unknown", async () => {
  const run = begin(watch);
  run.outputOf = () => null;
  await run.load(40);
  await run.end();

  expect(run.keys?.checker.check({})).toMatchObject({
    valid: "unknown",
    violations: [],
    unknown: [{ cause: "model-does-not-fit" }],
  });
});

test("only real nodes with get and put get such keys, under a workload whose promise is known", () => {
  const checker = { name: "own", check: () => ({ valid: true }) };
  const own = defineWorkload({
    name: "own",
    functions: ["get", "put"],
    checker,
    begin: () => ({ next: () => ({ function: "get" }) }),
  });
  const native = [set, mutex].map((one) => formOf(one, { functions: [] }, { form: "native" }));
  for (const workload of [register, watch, set, mutex, ...native])
    expect(begin(workload).keys, workload.name).toBeDefined();
  for (const workload of [listAppend, log, bank, own]) expect(begin(workload).keys, workload.name).toBeUndefined();
  expect([begin(register, { functions: ["get"] }).keys, begin(register, {}, true).keys]).toEqual([
    undefined,
    undefined,
  ]);
});

test("a put that the client only buffers promises nothing, unless the workload requires it", () => {
  expect(begin(formOf(set, { functions: [] }, { form: "native" }), { buffered: ["put"] }).keys).toBeUndefined();
  expect(begin(register, { buffered: ["put"] }).keys).toBeDefined();
});

test("a key that one node cannot read is tried for the recovery bound, unless that node need not answer", async () => {
  const world = begin();
  await world.load(16);
  world.outcomeOf = ({ function: name, node, key }) =>
    name === "get" && node === "n1" && key === "once1" ? "fail" : "ok";
  await world.end();

  const unreadable = world.keys?.unreadableKeys(() => new Set(), signal);
  await vi.advanceTimersByTimeAsync(2_000);
  expect(await unreadable).toMatchObject([{ node: "n1", keys: ["once1"] }]);
  expect((await unreadable)?.[0]?.tried_ms).toBeGreaterThanOrEqual(2_000);
  expect(await world.keys?.unreadableKeys(() => new Set([nodeName("n1")]), signal)).toEqual([]);
});

test("a key that has failed since a fault is still tried, although no sweep waits for its node any more", async () => {
  const world = begin();
  await world.load(16);
  world.outcomeOf = ({ function: name, node, key }) =>
    name === "get" && node === "n1" && key === "once1" ? "fail" : "ok";
  const sweepAfterFault = world.keys?.beginSweep()(signal);
  await vi.advanceTimersByTimeAsync(1_040);
  await sweepAfterFault;
  const finalReads = world.keys?.readFinally(signal);
  await vi.advanceTimersByTimeAsync(20);
  await finalReads;

  const unreadable = world.keys?.unreadableKeys(() => new Set(), signal);
  await vi.advanceTimersByTimeAsync(3_000);

  expect(await unreadable).toMatchObject([{ node: "n1", keys: ["once1"] }]);
});

test.for([
  ["stays unreadable is reported after the bound", Infinity, [{ node: "n1", keys: ["once1"] }]],
  ["becomes readable within the bound is not reported", 1_500, []],
] as const)("between two trials, a key that %s", async ([, failsForMs, expected]) => {
  const world = begin();
  await world.load(16);
  const untilMs = Date.now() + failsForMs;
  world.outcomeOf = ({ node, key }) => (node === "n1" && key === "once1" && Date.now() < untilMs ? "fail" : "ok");
  await world.sweep();

  const unreadable = world.keys?.unreadableKeys(() => new Set(), signal);
  await vi.advanceTimersByTimeAsync(2_500);

  expect(await unreadable).toMatchObject(expected);
});

test("after a disk error, new keys are written until several are acknowledged, and marked as such", async () => {
  const world = begin();
  world.outcomeOf = ({ node }) => (node === "n2" ? "ok" : "fail");

  const writing = world.keys?.writeAfterDiskError();
  await vi.advanceTimersByTimeAsync(100);
  await writing;
  await world.load(1);

  const marks = world.keys?.keys.map(({ followsDiskError }) => followsDiskError) ?? [];
  expect(marks.filter((mark) => mark).length).toBeGreaterThanOrEqual(8);
  expect(marks.at(-1)).toBe(false);
});

test("the writes after a disk error are given up if the system takes none", async () => {
  const world = begin();
  world.outcomeOf = () => "fail";

  const writing = world.keys?.writeAfterDiskError();
  await vi.advanceTimersByTimeAsync(1_100);
  await writing;
  world.sent.length = 0;
  await vi.advanceTimersByTimeAsync(100);

  expect(world.sent).toEqual([]);
});
