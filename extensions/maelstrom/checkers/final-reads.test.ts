// A system that only converges is accused of a loss only if it has had the time to converge.
import { describe, expect, test } from "vitest";
import { edn, judged, saying } from "../../formats/testing/judged-steps.js";

describe.for([
  ["eventual-set", "[]"],
  ["eventual-counter", "0"],
] as const)("%s", ([model, empty]) => {
  const nemesis = (name: string) => `:type :info, :process :nemesis, :f :${name}`;

  test("calls a write lost only after a wait, or if the read is marked as final", () => {
    const steps = ["add 2 -> 2", `read nil -> ${empty}`];
    expect(judged(steps, { model })).toMatchObject(saying("unknown", "a wait of 10 s"));
    expect(judged(edn(steps, 1e10), { model }).valid).toBe(false);
  });

  test.for([
    ["start-partition", "unknown"],
    ["start-partition stop-partition", false],
    ["kill stop-partition", "unknown"],
    ["kill start", false],
    ["pause resume pause", "unknown"],
    ["start stop start", "unknown"],
    ["start stop", false],
  ] as const)("after the faults %s, a final read that lacks a write is %s", ([faults, valid]) => {
    const steps = ["add 2 -> 2", ...faults.split(" ").map(nemesis), `read nil -> ${empty}, :final? true`];
    expect(judged(steps, { model }).valid).toBe(valid);
  });
});
