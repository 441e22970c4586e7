// Which ids the workload `effects` submits, and which listings it takes from a client.
import { expect, test } from "vitest";
import { signaturesOf } from "../../../workloads/registry.js";
import { testOptions } from "../../../workloads/testing/options.js";
import { effects } from "./workload.js";

/** The first id of a run with the seed 1. */
function firstIdOf(runPrefix?: string) {
  const { load } = effects.create({ ...testOptions, runPrefix }, 1);
  for (let nowMs = 0; nowMs < 1_000; nowMs += 10) {
    const step = load.next({ nowMs, freeThreads: [0, 1, 2] });
    if (step.type === "operation") return step.operation.input;
  }
  throw new Error("the load has submitted nothing");
}

test("the seed decides the ids, unless the application may remember those of an earlier run", () => {
  expect(firstIdOf()).toBe(firstIdOf());
  expect(firstIdOf("minos-a-")).not.toBe(firstIdOf("minos-b-"));
});

test("a listing of rows or of names is a mistake of the client", () => {
  const written = { key: "k0", isKnown: false, problemOfValue: () => null, problemOfList: () => null };
  const listings = [[1_100_000_001, "1100000002"], [[1_100_000_001]], [{ id: 1_100_000_001 }], ["pay_1100000001"]];

  const problems = listings.map((listing) => signaturesOf(effects).get("effects")?.answer?.(listing, written));

  expect(problems.map((problem) => typeof problem === "string")).toEqual([false, true, true, true]);
});
