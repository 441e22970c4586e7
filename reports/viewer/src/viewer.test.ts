// Tests what the viewer computes before it draws. The synthetic runs pass through the report's
// encoding. Browser tests cover the drawing.
import { expect, test } from "vitest";
import { keepsBound, measurePart, measureRun, type Measure } from "../../../checker/index.js";
import { outcomeOk } from "../../encoding/columns.js";
import { encodePayload } from "../../encode-payload.js";
import { unpackSections } from "../../encoding/pack-sections.js";
import { sampleRun, type SampleOptions } from "../../testing/sample-run.js";
import { coreOperations, describeEdge, edgesOf, operationPhrase } from "./core.js";
import { planPhrases } from "./facts.js";
import { linkOf, viewOfLink } from "./deep-link.js";
import { faultsDuring, faultSpans, mergedSpans, singledOut, targetText } from "./faults.js";
import { count, duration, measure, timeTicks } from "./format.js";
import { decodeRun, type Run } from "./run.js";
import { bucketsOf, overallQuantiles } from "./performance/buckets.js";
import { recoveries } from "./performance/recovery.js";
import { search, whyNothingFound } from "./search.js";
import { groupMeasures, describeStanding } from "./group-measures.js";
import { calledBefore, layOut, occupiedUntil, operationAt } from "./timeline/rows.js";
import { ViewModel } from "./view.js";

const never = new AbortController().signal;

function load(options: SampleOptions): Run {
  return decodeRun(unpackSections(encodePayload(sampleRun(options))));
}

const run = load({ outcome: "stale read", loadSeconds: 12 });
const { operations } = run;

test("in every kind of lane each operation has one row, and no row holds two at once", () => {
  for (const kind of ["process", "key", "node"] as const) {
    const layout = layOut(operations, kind, null, run.endNs);
    expect(layout.rows.reduce((sum, row) => sum + row.operations.length, 0)).toBe(operations.count);
    for (const row of layout.rows) {
      let freeFrom = 0;
      for (const operation of row.operations) {
        expect(operations.callNs[operation]).toBeGreaterThanOrEqual(freeFrom);
        freeFrom = occupiedUntil(operations, operation, run.endNs);
      }
    }
  }
});

test("a layout of one key holds that key's operations only", () => {
  const layout = layOut(operations, "process", 2, run.endNs);
  const shown = layout.rows.flatMap((row) => [...row.operations]);
  expect(shown.length).toBeGreaterThan(10);
  expect(new Set(shown.map((operation) => operations.key[operation]))).toEqual(new Set([2]));
  expect([...layout.rowOf].filter((row) => row >= 0)).toHaveLength(shown.length);
});

test("the operation under a moment is found, a miss within the tolerance too, and nothing farther", () => {
  const layout = layOut(operations, "process", null, run.endNs);
  const row = layout.rows[0];
  const operation = row?.operations[5];
  if (row === undefined || operation === undefined) throw new Error("the sample is too short");
  const callNs = operations.callNs[operation] ?? 0;
  expect(operationAt(operations, row, callNs, 0, run.endNs)).toBe(operation);
  expect(operationAt(operations, row, callNs - 900, 1000, run.endNs)).toBe(operation);
  expect(operationAt(operations, row, -1e9, 1000, run.endNs)).toBeNull();
});

test("calledBefore counts the operations that were called strictly earlier", () => {
  const calls = { ...operations, count: 4, callNs: Float64Array.of(1, 3, 3, 7) };
  expect([0, 1, 2, 3, 4, 7, 8].map((ns) => calledBefore(calls, ns))).toEqual([0, 0, 1, 1, 3, 3, 4]);
  expect([1, 2, 8].map((ns) => calledBefore(calls, ns, Int32Array.of(0, 3)))).toEqual([0, 1, 2]);
});

test("a number is found whole, in what was written and in what was read", async () => {
  const found = await search(run, "17", never);
  const values = [...(found ?? [])].map((row) => `${operations.input(row)} ${operations.output(row)}`);
  expect(values.length).toBeGreaterThan(0);
  for (const text of values) expect(text).toMatch(/(^|\D)17($|\D)/);
  const missed = Array.from({ length: operations.count }, (_, row) => row).filter(
    (row) => !found?.includes(row) && /(^|\D)17($|\D)/.test(`${operations.input(row)} ${operations.output(row)}`),
  );
  expect(missed).toEqual([]);
});

test("the terms of a search all have to fit, by field or by word", async () => {
  const found = await search(run, "key:k1 get outcome:ok node:n2", never);
  const expected = Array.from({ length: operations.count }, (_, row) => row).filter(
    (row) =>
      operations.keys[operations.key[row] ?? -1] === '"k1"' &&
      operations.functions[operations.function[row] ?? -1] === "get" &&
      operations.outcome[row] === 0 &&
      operations.nodes[operations.node[row] ?? -1] === "n2",
  );
  expect(expected.length).toBeGreaterThan(5);
  expect([...(found ?? [])]).toEqual(expected);
});

test("the search knows the page's own words, and says which term it does not know", async () => {
  const rowsOf = async (query: string) => [...((await search(run, query, never)) ?? [])];
  expect(await rowsOf("op:13")).toEqual([13]);
  for (const [query = "", same = ""] of [
    ["key: k7", "key:k7"],
    ["outcome:failed", "outcome:fail"],
  ]) {
    expect(await rowsOf(query)).toEqual(await rowsOf(same));
    expect(await rowsOf(query)).not.toEqual([]);
  }
  const [failed = 0] = await rowsOf("outcome:fail");
  expect(await rowsOf(`error:${operations.error(failed)?.match(/\w+/)?.[0]}`)).toContain(failed);

  expect(
    ["get colour:red", "outcome:lost", "key:k1 value:nowhere"].map((query) => whyNothingFound(run, query)),
  ).toEqual([
    "The search has no field “colour”. It knows key, node, function, outcome, process, thread, op, value, error.",
    "This run has no outcome “lost”. It has fail, info, ok, open.",
    null,
  ]);
});

test("a rate below one operation a second is not rounded up", () => {
  const { plan } = run.payload;
  expect(planPhrases({ plan: { ...plan, rate_per_s: 0.5 } }).join()).toContain(" at 0.5 operations/s");
});

test("an empty search finds nothing, and letters that mean something to a regular expression mean nothing here", async () => {
  expect(await search(run, "  ", never)).toHaveLength(0);
  expect(await search(run, ".* ( [", never)).toHaveLength(0);
});

test("a violation's operations are described with the order that each forces", () => {
  const [violation] = run.payload.verdict.violations;
  if (violation === undefined) throw new Error("the sample has no violation");
  const core = coreOperations(run, violation);
  expect(core.map(({ number }) => number)).toEqual([1, 2, 3]);
  const edges = edgesOf(run, core);
  expect(edges.map(({ kind, from, to }) => `${from.number} ${kind} ${to.number}`)).toEqual([
    "1 precedes 2",
    "2 precedes 3",
    "1 reads 3",
  ]);
  const [older, newer] = core.map(({ operation }) => operationPhrase(run, operation));
  const sentences = edges.map((edge) => describeEdge(run, edge));
  expect(sentences[0]).toMatch(new RegExp(`^${older} had ended .* before ${newer} began, so it comes first.$`));
  const value = older?.replace("put ", "");
  expect(sentences[2]).toBe(`get returned ${value}, which ${older} had written, so it comes after it.`);
});

test("an indeterminate operation precedes nothing", () => {
  const info =
    Array.from({ length: operations.count }, (_, row) => row).find((row) => operations.outcome[row] === 2) ?? -1;
  const [violation] = run.payload.verdict.violations;
  if (violation === undefined) throw new Error("the sample has no violation");
  const core = coreOperations(run, { ...violation, operations: [info, operations.count - 1] });
  expect(core[0]?.endNs).toBe(Number.POSITIVE_INFINITY);
  expect(edgesOf(run, core).filter((edge) => edge.kind === "precedes")).toEqual([]);
});

test("rates add up to the operations, and quantiles are in order", () => {
  const buckets = bucketsOf(operations, 0, run.endNs + 1, 40, null);
  const total = (rates: readonly number[]): number =>
    Math.round((rates.reduce((sum, rate) => sum + rate, 0) * buckets.widthNs) / 1e9);
  const { counts } = run.payload.verdict;
  expect({ ok: total(buckets.ok), fail: total(buckets.fail), info: total(buckets.info) }).toEqual({
    ok: counts.ok,
    fail: counts.fail,
    info: counts.info,
  });
  expect(buckets.byFunction.map(total).reduce((sum, own) => sum + own, 0)).toBe(counts.ok);
  for (const [index, p50] of buckets.p50.entries()) {
    if (p50 === null) continue;
    expect(buckets.p95[index]).toBeGreaterThanOrEqual(p50);
    expect(buckets.max[index]).toBeGreaterThanOrEqual(buckets.p99[index] ?? Number.POSITIVE_INFINITY);
  }
  const overall = overallQuantiles(operations);
  expect(overall?.max).toBeGreaterThanOrEqual(overall?.p99 ?? Number.POSITIVE_INFINITY);
});

test("the view stays inside the run, keeps what is under the pointer, and never closes in to nothing", () => {
  const viewModel = new ViewModel(1e9);
  viewModel.zoom(0.1, 2e8);
  const { fromNs, toNs } = viewModel.view;
  expect((2e8 - fromNs) / (toNs - fromNs)).toBeCloseTo((2e8 + 4e6) / 1.016e9, 6);
  viewModel.pan(1e12);
  expect(viewModel.view.toNs).toBeLessThanOrEqual(1.012e9 + 1);
  for (let times = 0; times < 100; times++) viewModel.zoom(0.1);
  expect(viewModel.view.toNs - viewModel.view.fromNs).toBeGreaterThanOrEqual(19_999);
  viewModel.showAll();
  expect(viewModel.showsWholeRun).toBe(true);
});

test("a partition's target is the node that it cut off, as far as there is one", () => {
  expect(targetText(["n2>n1", "n1>n2", "n2>n3", "n3>n2"])).toBe("n2 ⇹ n1, n3");
  expect(targetText(["n4>n5", "n6>n5"])).toBe("n5 ← n4, n6");
  expect(targetText(["n5>n4", "n5>n6"])).toBe("n5 → n4, n6");
  expect(targetText(["n1"])).toBe("n1");
  expect(targetText(["n1>n2", "n3>n4"])).toBe("n1>n2, n3>n4");
  expect([...singledOut(["n1>n2", "n3>n4"])]).toEqual(["n1", "n2", "n3", "n4"]);
  expect(targetText([])).toBe("");
});

test("stretches under faults are merged, and the faults of a moment are those that act in it", () => {
  const spans = faultSpans(run.payload.faults, run.endNs);
  expect(spans).toHaveLength(8);
  const merged = mergedSpans([...spans, ...spans]);
  expect(merged).toHaveLength(8);
  const [first] = spans;
  expect(faultsDuring(spans, first?.fromNs ?? 0, (first?.fromNs ?? 0) + 1).map((span) => span.record.fault)).toEqual([
    0,
  ]);
  expect(faultsDuring(spans, 0, 1)).toEqual([]);
});

test("after a heal only answers to operations sent after it count, by node, and a node that stays silent is named", () => {
  const faults = faultSpans(run.payload.faults, run.endNs);
  const found = recoveries(operations, faults, run.endNs);
  expect(found).toHaveLength(run.payload.faults.filter((fault) => fault.confirmedOffNs !== null).length);
  for (const { healNs, firstAnswerNs, everyNodeNs } of found) {
    const ends = new Map<number, number>();
    for (let row = 0; row < operations.count; row++) {
      const node = operations.node[row] ?? -1;
      if (operations.outcome[row] !== outcomeOk || node < 0 || (operations.callNs[row] ?? 0) < healNs) continue;
      ends.set(node, Math.min(ends.get(node) ?? Infinity, operations.endNs[row] ?? Infinity));
    }
    expect(firstAnswerNs).toBe(Math.min(...ends.values()) - healNs);
    expect(everyNodeNs).toBe(Math.max(...ends.values()) - healNs);
  }
  const [fault] = faults;
  if (fault === undefined) throw new Error("the sample has no fault");
  const late = { ...fault, record: { ...fault.record, confirmedOffNs: run.endNs * 2 } };
  const [after] = recoveries(operations, [late], run.endNs);
  expect(after).toMatchObject({ firstAnswerNs: null, everyNodeNs: null, others: [] });
  expect(after?.silent.toSorted()).toEqual(operations.nodes.toSorted());
});

const shown = (measure: Measure) => ({ ...measure, name: measure.id, meaning: "", enough: keepsBound(measure) });

test("measures of faults and nodes become tables, in the order of their numbers, and those of the run stay", () => {
  const sorted = groupMeasures(
    [
      measureRun("runner_lag_ms", 1),
      measurePart({ fault: 0 }, "in_flight", 1),
      measurePart({ fault: 10 }, "in_flight", 1),
      measurePart({ fault: 2 }, "offered", 1),
      measurePart({ node: "n1" }, "completed_operations", 1),
    ].map(shown),
  );
  expect(sorted.ofRun.map(({ id }) => id)).toEqual(["runner_lag_ms"]);
  expect(sorted.byFault.rows.map(([row]) => row)).toEqual(["0", "2", "10"]);
  expect(sorted.byFault.columns.map(({ id }) => id)).toEqual(["in_flight", "offered"]);
  expect(sorted.byNode.rows.map(([row]) => row)).toEqual(["n1"]);
});

test("a measure is shown as above or below its bound, if it has one", () => {
  const standing = (value: number, kind: "at-least" | "at-most", bound?: number) =>
    describeStanding(shown(measureRun("runner_lag_ms", value, bound === undefined ? null : { kind, value: bound })));
  expect([standing(1, "at-least", 2), standing(2, "at-least", 2)]).toEqual(["▼ below", "✓ above"]);
  expect([standing(2, "at-most", 2), standing(3, "at-most", 2), standing(3, "at-most")]).toEqual([
    "✓ below",
    "▲ above",
    "",
  ]);
});

test("numbers are printed as people read them", () => {
  expect([0, 999, 1000, 1234567].map(count)).toEqual(["0", "999", "1\u2009000", "1\u2009234\u2009567"]);
  expect([5, 1500, 2.5e6, 45e6, 250e6, 1.5e9, 30e9, 125e9].map(duration)).toEqual([
    "5 ns",
    "2 µs",
    "2.50 ms",
    "45.0 ms",
    "250 ms",
    "1.50 s",
    "30 s",
    "2 min 5 s",
  ]);
  expect([measure(1, "share"), measure(0.0184, "share"), measure(144, "ms"), measure(2.345678, "")]).toEqual([
    "100\u2009%",
    "1.8\u2009%",
    "144\u2009ms",
    "2.35",
  ]);
});

test("neighbouring ticks of a time axis never read the same", () => {
  for (const span of [20e3, 1e6, 3e8, 3e10, 4e12]) {
    const ticks = timeTicks(1e9, 1e9 + span, 10).map(({ text }) => text);
    expect(ticks.length).toBeGreaterThan(3);
    expect(new Set(ticks).size).toBe(ticks.length);
  }
});

test("a link restores the view, and parameters that do not fit the run are ignored", () => {
  const looked = {
    fromNs: 1_250_000_000,
    toNs: 1_500_001_000,
    lanes: "key",
    key: 2,
    query: "key:k3 & <b>",
    violation: 0,
    pinned: 17,
    choices: { "logs.level": "error" },
  } as const;
  const { violation: _first, ...asked } = looked;
  expect(viewOfLink(linkOf(looked, run, false), run)).toEqual(asked);
  const whole = { ...looked, lanes: "process", key: null, query: "", pinned: null, choices: {} } as const;
  expect(linkOf(whole, run, true)).toBe("");
  expect(viewOfLink("from=2&to=1&lanes=wild&key=nothing&op=99999999&violation=7&op=-1&constructor=1", run)).toEqual({});
});

test("the answers of clients that route count after a heal, although they name no node", () => {
  const faults = faultSpans(run.payload.faults, run.endNs);
  const routed = { ...operations, nodes: [], node: operations.node.map(() => -1) };
  const firstAnswers = (of: typeof operations) => recoveries(of, faults, run.endNs).map((one) => one.firstAnswerNs);
  expect(firstAnswers(routed)).toEqual(firstAnswers(operations));
});
