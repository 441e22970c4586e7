// Writes small records of runs by hand, and checks which entries leave the list, and when its faults have tested nothing.
import type { FaultEvidence, FileChange } from "../../../history/index.js";
import { describe, expect, test } from "vitest";
import { nodeName } from "../../../cluster/index.js";
import type { HistoryEvent, JsonValue } from "../../../history/index.js";
import { builtInKinds } from "../../../nemesis/index.js";
import { builtInWorkloads, defineWorkload, formOf } from "../../../workloads/index.js";
import { entriesOfFaults, entriesWithoutFault } from "./entries.js";
import { cut, fault, get, judged, ms, recorded, operation, put, type Change, type Step } from "./testing/records.js";

test("a run without faults lists everything, and is not unknown", () => {
  const { notTested, tested, why } = judged([put, get]);
  const all = Object.keys({ ...entriesOfFaults, ...entriesWithoutFault });
  expect(notTested.map(({ id }) => id)).toEqual(expect.arrayContaining(all));
  expect([tested, why]).toEqual([[], null]);
});

function errorAtWrite(what: FileChange["what"], spec: object = { live_ms: 20 }): Step {
  const on: FaultEvidence = {
    nodes: {
      n1: { crash_point: "write log", files: [{ file: "log", what, offset: 0, bytes: 9 }] },
    },
  };
  const step = fault("crash-point", ["n1"], on);
  return (time, place) =>
    step(time, place).map((one) =>
      one.type === "fault" ? { ...one, spec: { ...one.spec, ...spec, point: "write log" } } : one,
    );
}
const withPut =
  (step: Step): Step =>
  (time, place) =>
    step(time, place).toSpliced(1, 0, ...put(time + ms, place));

test.each([
  ["short", { live_ms: 20 }, ["n1"], ["failed-writes"]],
  ["sync-failed", { live_ms: 20 }, ["n1"], ["failed-syncs"]],
  ["write-failed", {}, ["n1"], []],
  ["write-failed", { live_ms: 20 }, ["n1", "n2", "n3"], []],
] as const)("the error %s with %j on the nodes %j tests %j", (what, spec, nodes, ids) => {
  const error = errorAtWrite(what, spec);
  const tested = (step: Step) => judged([put, step, get], { nodes }).ids.filter((id) => id.startsWith("failed-"));
  expect([tested(withPut(error)), tested(error)]).toEqual([ids, []]);
});

test.each([
  [["short"], '"write log", "rename x"'],
  [["write-failed"], '"write log", "rename x"'],
  [["short", "write-failed"], '"rename x"'],
] as const)("after the errors %j at one point, failed writes stay not tested for %s", (errors, points) => {
  const steps = [put, ...errors.map((what) => withPut(errorAtWrite(what))), get];
  const { entry } = judged(steps, { observedPoints: ["write log", "rename x", "sync x", "log x"] });
  expect(entry("failed-writes")?.message).toContain(`This holds for ${points}.`);
});

test("a witness at one crash point leaves the entry for the points that got no fault", () => {
  const steps = [put, fault("crash-point", ["n1"], { nodes: { n1: { crash_point: "write log" } } }), get];
  expect(judged(steps).entry("crash-points")).toBeUndefined();
  const { ids, entry } = judged(steps, { untriedPoints: ["rename snapshot"] });
  expect(ids).toContain("crash-points");
  expect(entry("crash-points")?.message).toMatch(/This holds for "rename snapshot"\.$/);
});

test.each([
  [
    "zeros that the node reads",
    { unsynced: "zero" },
    { torn_read_back_ms_ago: 159 },
    ["missing-fsyncs", "torn-writes"],
  ],
  ["zeros in a file that is never read", { unsynced: "zero" }, {}, ["missing-fsyncs"]],
  ["a tear, which may keep writes", { unsynced: "tear" }, { torn_read_back_ms_ago: 159 }, ["torn-writes"]],
])("a cut with %s tests only what it did", (_, spec, disk, ids) => {
  expect(judged([put, cut({ n1: 109 }, ["n1"], { spec, disk }), get]).ids).toEqual(["recovery-from-disk", ...ids]);
});

test.each([
  [true, true, true],
  [false, true, false],
  [true, false, false],
])(
  "with new names (%s) and a write (%s) during their watch, unsynced names are tested: %s",
  (hadNew, writes, isTested) => {
    const named = cut({ n1: 1 }, ["n1"], { spec: { kind: "unsynced-names" }, disk: { had_new_names: hadNew } });
    const step: Step = (time, place) =>
      named(time, place)
        .map((one): HistoryEvent => (one.type === "fault" ? { ...one, kind: "unsynced-names" } : one))
        .toSpliced(1, 0, ...(writes ? put(time + ms, place) : []));
    expect(judged([put, step, get]).ids.includes("unsynced-names")).toBe(isTested);
  },
);

test("a witness names the fault, the node, the write and the read", () => {
  const { tested, entry } = judged([put, cut(), get]);
  expect(tested[1]).toEqual({
    id: "missing-fsyncs",
    fault: 1,
    node: "n1",
    write: 0,
    read: 1,
    message:
      "missing fsyncs: the put at 0.100 s was acknowledged, fault 1 (power-cut) took effect on n1, and the get at 0.300 s could have shown the damage.",
  });
  expect([entry("missing-fsyncs"), entry("torn-writes")?.topic]).toEqual([undefined, "torn writes"]);
});

test.each([
  ["kill", fault("kill"), ["recovery-from-disk"]],
  ["pause", fault("pause"), ["paused-leaders"]],
  ["clock-jump", fault("clock-jump"), ["clock-skew"]],
  ["partition", fault("partition", ["n1>n2"]), ["partitions"]],
  ["member-add", fault("member-add"), ["membership-changes"]],
  ["fault of one's own", fault("flood"), []],
  ["power cut without evidence of its disk", fault("power-cut"), ["recovery-from-disk"]],
  [
    "crash point that a call met",
    fault("crash-point", ["n1"], { nodes: { n1: { crash_point: "write log" } } }),
    ["recovery-from-disk", "crash-points"],
  ],
  [
    "crash point that no call met",
    fault("crash-point", ["n1"], { nodes: { n1: { crash_point: null } } }),
    ["recovery-from-disk"],
  ],
  [
    "damage that the node refused",
    fault("damage-file", ["n1"], {}, { nodes: { n1: { refused_damage: true } } }),
    ["recovery-from-disk", "damaged-disks"],
  ],
  [
    "damage that the node may never have read",
    fault("damage-file", ["n1"], {}, { nodes: { n1: { refused_damage: false } } }),
    ["recovery-from-disk"],
  ],
  [
    "full disk that failed a write",
    fault("disk-full", ["n1"], {}, {}, operation("put", { isOk: false })),
    ["full-disks"],
  ],
])("a %s tests only what it has shown", (_, step, ids) => {
  expect(judged([put, step, get])).toMatchObject({ ids, why: null });
});

test.each([...builtInKinds.keys(), "flood"])("a %s needs a write before it and a read after it", (kind) => {
  expect(judged([get, fault(kind), put, get])).toMatchObject({
    ids: [],
    why: expect.stringMatching(/before the first ack/),
  });
  expect(judged([put, get, fault(kind), put])).toMatchObject({
    ids: [],
    why: expect.stringMatching(/no read was answered/),
  });
});

test.each([
  ["a power cut of an empty disk", [put, cut({ n1: null }), get], /n1 had written nothing to the disk/],
  ["a power cut of a disk with a file from the boot", [put, cut({ n1: 200 }), get], /n1 had written nothing/],
  ["a full disk that no write met", [put, fault("disk-full"), get], /found its disk full/],
  [
    "a cut of a link without traffic",
    [put, fault("partition", ["n1>n2"]), get, recorded("used-links", { links: ["n1>n3"] })],
    /carried nothing/,
  ],
  [
    "a run whose faults never got their write",
    [get, recorded("no-write", { waited_ms: 5000 })],
    /no write was acknowledged in 5 s/,
  ],
])("%s tests nothing", (_, steps, why) => {
  expect(judged(steps)).toMatchObject({ ids: [], why: expect.stringMatching(why) });
});

test("a lock file that each start writes again is no data", () => {
  const { entry, why } = judged([put, fault("kill"), put, cut({ n1: 165 }), get]);
  expect([entry("missing-fsyncs")?.message, why]).toEqual([
    expect.stringMatching(/Fault 3 does not count: n1 had/),
    null,
  ]);
});

test("a fault that began before the first write and met later ones is no witness, but makes no run unknown", () => {
  expect(judged([fault("pause", ["n1"], {}, {}, put), get])).toMatchObject({ ids: [], why: {} });
});

test("a key that is overwritten before its next read shows no loss, but any other key does", () => {
  expect(judged([put, cut(), put, get])).toMatchObject({ ids: [], why: null });
  const other = (name: string) => operation(name, { key: "other" });
  expect(judged([other("put"), put, cut(), put, get, other("get")]).tested[1]).toMatchObject({ write: 0, read: 4 });
  expect(judged([put, cut(), operation("cas"), get]).ids).toContain("missing-fsyncs");
});

test("a write after the cut hides no loss if the read still returns the value from before", () => {
  const other = operation("put", { input: 2 });
  const seen = (input: number) => operation("get", { input });
  const indeterminate: Step = (time, place) =>
    other(time, place).map((event) => (event.type === "ok" ? { ...event, type: "info" } : event));
  expect(judged([put, cut(), indeterminate, seen(1)]).ids).toContain("missing-fsyncs");
  expect(judged([put, cut(), indeterminate, seen(2)]).ids).toEqual([]);
  expect(judged([put, cut(), put, seen(1)]).ids).toEqual([]);
});

test("replicas that keep running hide a missing fsync, and a node that recovers nothing", () => {
  const nodes = ["n1", "n2", "n3"];
  expect(judged([put, cut(), get], { nodes }).ids).toEqual([]);
  expect(judged([put, fault("kill"), get], { nodes })).toMatchObject({ ids: [], why: null });
  expect(judged([put, fault("kill", ["n1", "n2"]), get], { nodes }).ids).toEqual(["recovery-from-disk"]);
  expect(judged([put, fault("kill", ["n1"], {}, {}, get), get]).ids).toEqual([]);
  expect(judged([put, cut({ n1: 109 }, nodes), get], { nodes }).ids).toContain("missing-fsyncs");
});

test("where statuses name a leader, only its pause tests paused leaders", () => {
  const node = nodeName("n1");
  const nodes = ["n1", "n2"];
  const idsUnder = (leader: string) => {
    const status = { node, ready: true, groups: [{ group: 0, members: [node], leader: nodeName(leader) }] };
    return judged([put, fault("pause"), get], { nodes, samples: [{ time_ns: 0, node, status }] }).ids;
  };
  expect(nodes.map(idsUnder)).toEqual([["paused-leaders"], []]);
});

describe("a power cut tests no fsync", () => {
  const nodes = ["n1", "n2", "n3"];
  const all = nodes.map(nodeName);
  const idle: Step = () => [];
  const other = (name: string, isOk = true) => operation(name, { key: "other", isOk });
  const refusedCas = operation("cas", { input: { status: "mismatch" } });

  test.each<[string, readonly Step[], Change?]>([
    [
      "if the node has not read its files again, as with a text log",
      [put, cut(undefined, undefined, { readBack: {} }), get],
    ],
    [
      "if it has read only a file from its boot again",
      [put, cut(undefined, undefined, { readBack: { n1: 200 } }), get],
    ],
    ["after a hang, which syncs the disk", [put, cut(undefined, undefined, { spec: { hang_ms: 400 } }), get]],
    ["long after the write", [put, ...Array<Step>(60).fill(idle), cut(), get]],
    ["if only a refused cas has met the value", [put, cut(), refusedCas, put, get]],
    ["if a cache answers while the node is down", [put, cut(undefined, undefined, { during: get }), get]],
    ["if a cache may have the key", [put, cut(undefined, undefined, { during: other("get") }), get]],
    [
      "if the replica that was to lag has missed no write",
      [put, cut({ n1: 109 }, nodes, { spec: { behind_ms: 1 } }), get],
      { nodes },
    ],
    ["if the other replicas keep their data elsewhere", [put, cut({ n1: 109, n2: null, n3: null }), get], { nodes }],
    ["if the other replicas get no faults", [put, cut(), get], { system: { routesTo: all } }],
    [
      "if the other replicas start differently",
      [put, cut(), get],
      { nodes, system: { routesTo: all, services: { n1: "a", n2: "b", n3: "c" } } },
    ],
    [
      "of a queue that was empty",
      [operation("enqueue", { input: 1 }), operation("dequeue", { input: 1 }), cut({ n1: 209 }), operation("dequeue")],
      { workload: builtInWorkloads.queue },
    ],
  ])("%s", (_, steps, change) => {
    const { entry, why } = judged(steps, change);
    expect([entry("missing-fsyncs")?.message, why]).toEqual([
      expect.stringMatching(/a power cut\. Fault \d+ does not count/),
      null,
    ]);
  });

  test("of another shard, but of its own", () => {
    const during: Step = (time, place) => [...get(time, place), ...other("get", false)(time + 2 * ms, place + 100)];
    const steps = [other("put"), put, cut(undefined, undefined, { during }), get, other("get")];
    expect(judged(steps).tested[1]).toMatchObject({ id: "missing-fsyncs", write: 0 });
  });
});

describe("where services differ", () => {
  const nodes = ["n1", "volume", "idle"];
  const services = { n1: "master", volume: "volume", idle: "idle" };
  const differing = { nodes, system: { services, servers: [nodeName("n1")] } };
  const links = recorded("used-links", { links: ["n1>volume"] });

  test("a cut of one tests no other, and neither does a cut of an unused volume", () => {
    for (const step of [cut(), cut({ n1: 109, volume: null })])
      expect(judged([put, step, get, links], differing).entry("missing-fsyncs")?.services).toEqual(["volume", "idle"]);
  });

  test.each(["kill", "pause"])("a %s of one that serves nothing and talks to no other node tests nothing", (kind) => {
    expect(judged([put, fault(kind, ["idle"]), get, links], differing).why).toMatch(/idle answered no client/);
    expect(judged([put, fault(kind, ["volume"]), get, links], differing).tested).toMatchObject([{ service: "volume" }]);
  });

  test("a fault of a service that routing clients may have asked is no witness, but makes no run unknown", () => {
    const routing = { nodes, system: { services, clientsRoute: true } };
    expect(judged([put, fault("kill", ["idle"]), get, links], routing)).toMatchObject({ ids: [], why: null });
  });
});

describe("a workload", () => {
  const { bank, queue, log, rwRegister, listAppend, uniqueIds } = builtInWorkloads;
  const transaction = (...step: JsonValue[]) => operation("transaction", { key: null, input: [step] });

  test("that misses a loss keeps missing fsyncs on the list", () => {
    const { entry, why } = judged([operation("transfer"), cut(), operation("balances")], { workload: bank });
    expect(entry("missing-fsyncs")).toMatchObject({
      topic: "missing fsyncs",
      message: expect.stringMatching(/would not notice/),
    });
    expect([entry("lost-writes")?.topic, why]).toEqual(["lost writes", null]);
  });

  test.each([
    [queue, "enqueue", "dequeue"],
    [log, "send", "poll"],
    [formOf(uniqueIds, { functions: ["generate"] }), "generate", "generate"],
  ])("whose writes replace nothing shows a loss after further writes (%#)", (workload, write, read) => {
    expect(judged([operation(write), cut(), operation(write), operation(read)], { workload }).ids).toContain(
      "missing-fsyncs",
    );
  });

  test.each([
    ["rw-register", "strict-serializable", true, rwRegister, "w"],
    ["rw-register", "serializable", false, rwRegister, "w"],
    ["list-append", "serializable", true, listAppend, "append"],
  ])("%s at %s sees a loss: %s", (_, consistency, sees, workload, action) => {
    const { ids } = judged([transaction(action, "k", 1), cut(), transaction("r", "k", 1)], { workload, consistency });
    expect(ids.includes("missing-fsyncs")).toBe(sees);
  });

  test("with a checker of its own sees a loss only if it says so", () => {
    const checker = { name: "own", check: () => ({ valid: true }) };
    const own = {
      name: "own",
      functions: ["get", "put"],
      checker,
      begin: () => ({ next: () => ({ function: "get" }) }),
    };
    expect(judged([put, cut(), get], { workload: defineWorkload(own) }).ids).toEqual([]);
    expect(judged([put, cut(), get], { workload: defineWorkload({ ...own, notTested: {} }) }).ids).toHaveLength(2);
  });
});
