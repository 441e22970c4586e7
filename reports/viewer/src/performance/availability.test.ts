// Tests a node's counts and longest wait. One slow operation among fast ones is not a long wait.
import { expect, test } from "vitest";
import { encodePayload } from "../../../encode-payload.js";
import { unpackSections } from "../../../encoding/pack-sections.js";
import { sampleRun } from "../../../testing/sample-run.js";
import type { ReportInput } from "../../../index.js";
import { decodeRun, type Run } from "../run.js";
import { nodeSetsOf, availabilityOf, availabilitySlices } from "./availability.js";

const load = (input: ReportInput): Run => decodeRun(unpackSections(encodePayload(input)));
const sample = sampleRun({ outcome: "valid", loadSeconds: 12 });

type Events = typeof sample.events;

/** Operations with call and end in milliseconds. A null end means that none came. */
function made(...all: readonly (readonly [number, number | null, "ok" | "fail"])[]): Run {
  const common = { function: "get", key: "k0" } as const;
  const events = all.flatMap(([call, end, type], process): Events => [
    { type: "invoke", time: call * 1e6, process, thread: process, node: "n1", input: null, ...common },
    ...(end === null ? [] : [{ type, time: end * 1e6, process, output: null, ...common } as const]),
  ]);
  const timed = events.toSorted((a, b) => ("time" in a && "time" in b ? a.time - b.time : 0));
  return load({ ...sample, events: [...sample.events.slice(0, 1), ...timed], status: [] });
}

test("each group precedes its nodes, and their counts add up to all operations", () => {
  const run = load(sample);
  const all = nodeSetsOf(run.operations, run.payload.groups);
  expect(all.map(({ name }) => name)).toEqual(["group 0", "n1", "n2", "n3", "group 1", "n4", "n5", "n6"]);
  const groups = all.filter(({ isGroup }) => isGroup).map(({ nodes }) => availabilityOf(run.operations, nodes));
  expect(groups.reduce((sum, { asked }) => sum + asked, 0)).toBe(run.operations.count);
  expect(groups.reduce((sum, { answered }) => sum + answered, 0)).toBe(sample.verdict.counts.ok);
  const { asked } = availabilitySlices(run.operations, 0, run.endNs + 1, 50, null);
  expect(asked.reduce((sum, slices) => sum + slices.reduce((own, count) => own + count, 0), 0)).toBe(
    run.operations.count,
  );
});

test("the longest wait runs from a call to the next answer of any operation, and to the end where none came", () => {
  const node = new Set([0]);
  const quick = made([0, 100, "ok"], [10, 12, "ok"], [20, 21, "fail"], [40, 45, "ok"]);
  expect(availabilityOf(quick.operations, node)).toMatchObject({ asked: 4, answered: 3, longestWaitNs: 25e6 });
  const gone = made([0, 1, "ok"], [10, null, "ok"]);
  expect(availabilityOf(gone.operations, node).longestWaitNs).toBe(Number.POSITIVE_INFINITY);
});
