// Tests each optional requirement from both sides, on a history small enough to count by hand.
import { expect, test } from "vitest";
import { History, operationsOf, type HistoryEvent, type LinkEvidence } from "../../history/index.js";
import { faultSpans } from "../common/faults.js";
import { optionalRequirements, type RequirementName } from "./requirements.js";
import { measureOptional, missedRequirements } from "./test-strength.js";

type Run = Parameters<typeof measureOptional>[0];
const measureRequirements = (
  requirements: NonNullable<Run["requirements"]>,
  waivedRequirements: Record<string, string>,
  run: Run,
) => measureOptional({ ...run, requirements, waivedRequirements });
const measured = Object.entries(optionalRequirements).flatMap(([name, { measure }]) => (measure === null ? [] : name));

const ms = 1_000_000;
const header: HistoryEvent = {
  type: "header",
  format: "minos-history",
  version: 1,
  model: "cas-register",
  initial: null,
  keyed: true,
  clock: { unit: "ns", origin: "run-start" },
  plan: "p",
  run: "r",
  build: null,
  concurrency: 10,
  startedAt: "2026-01-01T00:00:00Z",
};
const call = (atMs: number, process: number, node: string, key: string): HistoryEvent => {
  const what = { function: "get", key, input: null };
  return { type: "invoke", time: atMs * ms, process, thread: process, node, ...what };
};
const end = (atMs: number, process: number, key: string): HistoryEvent => {
  return { type: "ok", time: atMs * ms, process, function: "get", key, output: null };
};
const cut = (atMs: number, number: number, links: Readonly<Record<string, LinkEvidence>>) => {
  const about = {
    kind: "partition",
    spec: { kind: "partition" },
    targets: Object.keys(links),
    evidence: { links },
  } as const;
  return { type: "fault", time: atMs * ms, fault: number, stage: "confirmed-on", ...about } as const;
};
const fault = (
  atMs: number,
  number: number,
  stage: "requested" | "confirmed-on" | "heal-requested" | "confirmed-off",
): HistoryEvent => {
  const about = { kind: "kill", spec: { kind: "kill" }, targets: ["n1"], evidence: {} };
  return { type: "fault", time: atMs * ms, fault: number, stage, ...about };
};
const change = (atMs: number, from: string): HistoryEvent => {
  const about = { node: "n2", expected: true, detail: { group: 0, from, to: "n2" } } as const;
  return { type: "node", time: atMs * ms, what: "leader-change", ...about };
};

const events = [
  header,
  call(10, 0, "n1", "k"),
  fault(15, 0, "requested"),
  call(20, 1, "n1", "k"),
  fault(25, 0, "confirmed-on"),
  end(30, 0, "k"),
  change(32, "n1"),
  call(35, 2, "n2", "k"),
  end(40, 1, "k"),
  call(45, 3, "n1", "other"),
  end(50, 2, "k"),
  end(55, 3, "other"),
  fault(60, 0, "heal-requested"),
  // Nothing is open here, and what follows comes more than a second later.
  change(65, "n2"),
  fault(70, 1, "requested"),
  fault(75, 1, "confirmed-on"),
  call(1_066, 4, "n2", "other"),
  end(1_070, 4, "other"),
  fault(1_080, 1, "heal-requested"),
  { type: "runner", time: 1_090 * ms, what: "runner-load", detail: { lag_p99_ms: 3 } },
] as const satisfies readonly HistoryEvent[];
const operations = operationsOf(events);
const input = { history: History.of(events), faults: faultSpans(events), nodes: ["n1", "n2"] };

const figures: readonly (readonly [RequirementName, number])[] = [
  // All succeed.
  ["completed_share", 1],
  // On k: 2, 3 and 2 under way; on the other key nothing overlaps.
  ["mean_concurrency", 2.3333],
  ["contended_transactions", 0],
  // One open when the first was asked for, none when the second was.
  ["in_flight_at_fault", 0],
  // Two during the first, one during the second.
  ["called_during_fault", 1],
  ["loaded_step_share", 1],
  // No fault was seen to end.
  ["reads_after_fault", 0],
  ["leader_changes_open", 1],
  // The one at n1, from which the lead went to n2 meanwhile.
  ["leaders_deposed", 1],
  // At n1 13 ms after; at n2 1,001 ms after.
  ["sent_to_deposed", 1],
  ["cut_links_proved", 1],
  ["node_share", 0.4],
];
/** These are upper limits. */
const limits: readonly (readonly [RequirementName, number])[] = [["max_runner_lag_p99_ms", 3]];

test.each(figures)("%s is %d: a minimum there holds, one above makes the run weak", (name, value) => {
  const at = measureRequirements({ [name]: value }, {}, input);
  expect(at.map((one) => one.value)).toEqual([value]);
  expect(missedRequirements(at)).toEqual([]);
  const above = measureRequirements({ [name]: value + 0.0001 }, {}, input);
  expect(missedRequirements(above)).toMatchObject([{ code: "weak" }]);
});

test.each([
  [25, 1],
  [45, 0],
])("with a read at %d ms, the fault with the fewest reads after it has %d", (atMs, fewest) => {
  const whole = (fromMs: number, number: number) => [
    fault(fromMs, number, "confirmed-on"),
    fault(fromMs + 10, number, "confirmed-off"),
  ];
  const reads = [atMs, 50, 60].flatMap((one) => [call(one, 0, "n1", "k"), end(one + 1, 0, "k")]);
  const timeOf = (event: HistoryEvent): number => ("time" in event ? event.time : 0);
  const all = [header, ...whole(10, 0), ...whole(30, 1), ...reads].toSorted(
    (one, other) => timeOf(one) - timeOf(other),
  );
  const run = { history: History.of(all), faults: faultSpans(all), nodes: ["n1"] };
  expect(measureRequirements({ reads_after_fault: 1 }, {}, run)).toMatchObject([{ value: fewest }]);
});

test("of two faults within one pause of the load, only the second needs a read after it", () => {
  const ofPause = { kind: "load-pause", spec: { kind: "load-pause", background: true } };
  const events = [
    header,
    { ...fault(5, 2, "confirmed-on"), ...ofPause },
    fault(10, 0, "confirmed-on"),
    fault(20, 0, "confirmed-off"),
    fault(30, 1, "confirmed-on"),
    fault(40, 1, "confirmed-off"),
    { ...fault(42, 2, "confirmed-off"), ...ofPause },
    call(45, 0, "n1", "k"),
    end(46, 0, "k"),
  ] as HistoryEvent[];
  const run = { history: History.of(events), faults: faultSpans(events), nodes: ["n1"] };

  expect(measureRequirements({ reads_after_fault: 1 }, {}, run)).toMatchObject([{ value: 1 }]);
});

test.each([
  ["a slow system that always serves", 1_000, 30_000, false],
  ["a fast one that serves only before the first fault", 2, 2_000, true],
  ["a fast one that serves for a third of the time", 2, 10_000, false],
])("with 100 offered operations a second, %s is judged by what it could do", (_, latencyMs, servesMs, isWeak) => {
  const everyMs = Math.max(10, latencyMs / 10);
  const load = Array.from({ length: 30_000 / everyMs }, (_one, at) => [
    call(at * everyMs, at, "n1", "k"),
    { ...end(at * everyMs + latencyMs, at, "k"), type: at * everyMs < servesMs ? "ok" : "fail" },
  ]);
  const dropped = {
    type: "runner",
    time: 31_000 * ms,
    what: "dropped-arrivals",
    detail: { count: 3_000 - load.length },
  };
  // The operations of the recovery count too, and so does its time.
  const heal = { type: "phase", time: 15_000 * ms, phase: "heal" };
  const timed = [heal, fault(2_000, 0, "requested"), fault(12_000, 0, "confirmed-off"), ...load.flat(), dropped];
  const all = [
    header,
    ...(timed as { time: number }[]).toSorted((one, other) => one.time - other.time),
  ] as HistoryEvent[];
  const run = { history: History.of(all), faults: faultSpans(all), nodes: ["n1"] };
  expect(missedRequirements(measureRequirements({ completed_share: 0.25 }, {}, run))).toHaveLength(Number(isWeak));
});

test.each(limits)("%s is %d: a limit there holds, one below makes the run starved", (name, value) => {
  const at = measureRequirements({ [name]: value }, {}, input);
  expect(at).toMatchObject([{ value, bound: { kind: "at-most", value } }]);
  expect(missedRequirements(at)).toEqual([]);
  const below = measureRequirements({ [name]: value - 0.0001 }, {}, input);
  expect(missedRequirements(below)).toMatchObject([{ code: "starved" }]);
});

test("every requirement is tried above, and one that is not set is not measured", () => {
  expect([...figures, ...limits].map(([name]) => name)).toEqual(measured);
  expect(measureRequirements({}, {}, input)).toEqual([]);
});

test.each([...figures, ...limits])(
  "%s is reported without a minimum, and with the reason, where it cannot be required",
  (name, value) => {
    const [reported, ...rest] = measureRequirements({}, { [name]: "nothing is broken" }, input);
    expect(rest).toEqual([]);
    expect(reported).toMatchObject({ value, bound: { kind: "not-asked", reason: "nothing is broken" } });
    const [required] = measureRequirements({ [name]: value }, { [name]: "nothing is broken" }, input);
    expect(required?.bound).toEqual({ kind: limits.some(([limit]) => limit === name) ? "at-most" : "at-least", value });
  },
);

test("operations called during a fault are counted together for a series, and for faults that overlap at a node, and for no others", () => {
  const span = (number: number, node: string, fromMs: number, toMs: number, series: string | null = null) => [
    {
      ...fault(fromMs, number, "requested"),
      targets: [node],
      spec: series === null ? { kind: "kill" } : { kind: "kill", series },
    },
    { ...fault(fromMs, number, "confirmed-on"), targets: [node] },
    { ...fault(toMs, number, "heal-requested"), targets: [node] },
  ];
  const fewest = (...spans: readonly (readonly HistoryEvent[])[]): number | undefined =>
    measureRequirements({ called_during_fault: 0 }, {}, { ...input, faults: faultSpans(spans.flat()) })[0]?.value;
  const calls = (fromMs: number, toMs: number): number =>
    operations.filter(({ callNs }) => callNs >= fromMs * ms && callNs <= toMs * ms).length;
  expect([calls(0, 9), calls(1_060, 1_070), calls(0, 60)]).toEqual([0, 1, 4]);
  expect(fewest(span(0, "n1", 0, 9), span(1, "n1", 0, 60))).toBe(4);
  expect(fewest(span(0, "n1>n2", 0, 9), span(1, "n2", 9, 60))).toBe(4);
  expect(fewest(span(0, "n1", 0, 9), span(1, "n2", 0, 60))).toBe(0);
  expect(fewest(span(0, "n1", 0, 9), span(1, "n1", 10, 60))).toBe(0);
  expect(fewest(span(0, "n1", 0, 9, "s"), span(1, "n2", 1_060, 1_070, "s"))).toBe(5);
  expect(fewest(span(0, "n1", 0, 9, "s"), span(1, "n1", 1_060, 1_070, "t"))).toBe(0);
});

test("only undelivered bytes or a refused attempt prove a cut", () => {
  const faults = faultSpans([
    cut(5, 0, {
      "n1>n2": { offered_bytes: 8, delivered_bytes: 0 },
      "n2>n1": { offered_bytes: 0, delivered_bytes: 0 },
      "n1>n3": { offered_bytes: 8, delivered_bytes: 1 },
    }),
    cut(6, 1, { "n3>n1": { refused: true }, "n3>n2": { refused: false } }),
    // Slow links deliver, and are not cut.
    { ...cut(7, 2, { "n1>n2": { offered_bytes: 8, delivered_bytes: 8 } }), kind: "bandwidth" },
  ]);
  const [reported] = measureRequirements({ cut_links_proved: 0.4 }, {}, { ...input, faults });
  expect(reported?.value).toBe(0.4);
});

test("without faults, leaders, nodes and operations every figure is 0, and no cut lacks its proof or its load", () => {
  const none = { history: History.of([header]), faults: [], nodes: [] };
  const all = Object.fromEntries(measured.map((name) => [name, 1]));
  expect(measureRequirements(all, {}, none).map(({ value }) => value)).toEqual(
    measured.map((name) => (name === "cut_links_proved" || name === "loaded_step_share" ? 1 : 0)),
  );
});

test.for([
  { openAtMs: 10, fewest: 1 },
  { openAtMs: 30, fewest: 0 },
])("of two overlapping faults, the first must meet an operation: $fewest at $openAtMs ms", ({ openAtMs, fewest }) => {
  const faults = faultSpans([fault(10, 0, "confirmed-on"), fault(30, 1, "confirmed-on")]);
  const own = [header, call(openAtMs - 1, 0, "n1", "k"), end(openAtMs + 1, 0, "k")];
  const run = { ...input, history: History.of(own), faults };
  expect(measureRequirements({ in_flight_at_fault: 1 }, {}, run)).toMatchObject([{ value: fewest }]);
});

test.for([11, 30])("an operation that was never sent does not change the mean concurrency, at %i ms", (atMs) => {
  const unsent = {
    type: "fail",
    time: atMs * ms,
    process: 2,
    function: "get",
    key: "k",
    output: null,
    attempts: 0,
  } as const;
  const refused = [call(atMs, 2, "n2", "k"), unsent];
  const ends = [end(20, 0, "k"), end(20, 1, "k")];
  const own = [
    header,
    call(10, 0, "n1", "k"),
    call(10, 1, "n1", "k"),
    ...(atMs < 20 ? [...refused, ...ends] : [...ends, ...refused]),
  ];
  const run = { ...input, history: History.of(own) };
  expect(measureRequirements({ mean_concurrency: 2 }, {}, run)).toMatchObject([{ value: 2 }]);
});

test.for([
  { what: "hit the leader during an operation", injectedMs: 15, leader: "n1", count: 1 },
  { what: "hit an idle leader", injectedMs: 25, leader: "n1", count: 0 },
  { what: "hit another node", injectedMs: 15, leader: "n3", count: 0 },
])("of two idle leader changes, $count count after a fault that $what", ({ injectedMs, leader, count }) => {
  const own = [header, call(10, 0, "n1", "k"), end(20, 0, "k"), change(30, leader), change(40, leader)];
  const faults = faultSpans([fault(injectedMs, 0, "confirmed-on")]);
  const run = { ...input, history: History.of(own), faults };
  expect(measureRequirements({ leader_changes_open: 1 }, {}, run)).toMatchObject([{ value: count }]);
});
