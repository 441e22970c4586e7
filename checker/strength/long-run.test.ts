// Of a long run, only pieces are damaged. The figures say so, and the reads near faults are still found.
import { expect, test } from "vitest";
import { describeMeasure } from "./measure.js";
import type { KeyResult } from "../common/verdict.js";
import { casRegister } from "../models/index.js";
import { operation } from "../testing/builders.js";
import { measureCorruptions } from "./corruptions.js";

test("a sample names its pieces, and a late fault keeps its reads", () => {
  // Each key serves for 100 operations. It has one read, so that few copies are judged.
  const operations = Array.from({ length: 52_000 }, (_, at) => {
    const [name, input, output] = at % 100 === 99 ? ["get", null, at - 1] : ["put", at, null];
    return operation(at, name, input, output, 2 * at, 2 * at + 1, { key: Math.floor(at / 100) });
  });
  const keys = Array.from({ length: 520 }, (_, key): KeyResult => {
    const linearization = Array.from({ length: 100 }, (__, at) => 100 * key + at);
    return { key, valid: true, operations: 100, engine: "", durationMs: 0, linearization, reason: null };
  });
  const faults = [{ confirmedOn: 2 * 51_000, confirmedOff: null }];
  const run = { operations, initial: null, faults, nearFaultNs: 0, corruptions: { count: 3 } };
  const [share, near] = measureCorruptions(run, casRegister, keys).map((one) => ({ ...one, ...describeMeasure(one) }));
  expect(share).toMatchObject({ id: "exposing_read_share", value: 1 });
  expect(share?.meaning).toContain("500 of 500 judged in pieces with 50000 of 52000 operations, drawn with seed 1");
  expect(near).toMatchObject({ id: "exposing_reads_near_faults", value: 10 });
  expect(near?.meaning).toContain("10 of 10 judged in pieces with 1000 of 52000 operations, from the start");
});
