// A replica is blamed only if it had a whole bound of quiet time to catch up.
import { describe, expect, test } from "vitest";
import type { StatusSample } from "../common/judge-input.js";
import { checkCatchUp } from "./catch-up.js";

const second = 1e9;
const groups = [{ group: 0, members: ["n1", "n2"] }];
const sample = (timeNs: number, node: string, decidedIndex: number): StatusSample => ({
  timeNs,
  node,
  groups: [{ group: 0, leader: "n1", decidedIndex, logHash: "" }],
});
const judged = (statuses: readonly StatusSample[], quietSinceNs: number | null = 10 * second) =>
  checkCatchUp({ statuses, groups, quietSinceNs, boundMs: 2_000 });

describe("catch-up", () => {
  test("a replica that has less than its group had a bound before is blamed, with both figures", () => {
    const result = judged([
      sample(10 * second, "n1", 7),
      sample(12.5 * second, "n1", 9),
      sample(12.5 * second, "n2", 5),
    ]);
    expect(result.violations.map(({ class: kind, message, fingerprint }) => [kind, message, fingerprint])).toEqual([
      [
        "unavailable",
        "Node n2 never caught up with the other replicas: at 12.500 s it had 5 decisions, although all faults were healed and a replica had 7 of them 2 s earlier.",
        "unavailable/catch-up/replica",
      ],
    ]);
  });

  test("a decision that is younger than the bound is not required", () => {
    expect(judged([sample(11 * second, "n1", 9), sample(12.5 * second, "n2", 5)]).valid).toBe(true);
  });

  test("no replica is blamed before a whole bound of quiet time", () => {
    const statuses = [sample(8 * second, "n1", 9), sample(11.9 * second, "n2", 5)];
    expect(judged(statuses).valid).toBe(true);
    expect(judged([...statuses, sample(13 * second, "n2", 5)]).valid).toBe(false);
    expect(judged([...statuses, sample(13 * second, "n2", 5)], null).valid).toBe(true);
  });

  test("replicas that caught up are counted, even if the run ends before the bound", () => {
    const early = [sample(10 * second, "n1", 7), sample(11 * second, "n1", 9), sample(11 * second, "n2", 7)];
    expect(judged(early).details).toEqual({ replicas: 2, caught_up: 2 });
    expect(judged([...early, sample(11.5 * second, "n2", 6)]).details).toEqual({ replicas: 2, caught_up: 1 });
  });

  test("a replica that reports no decided index is not blamed", () => {
    const withoutIndex = { timeNs: 13 * second, node: "n2", groups: [{ group: 0, leader: "n1" }] };
    expect(judged([sample(10 * second, "n1", 7), sample(13 * second, "n1", 9), withoutIndex])).toMatchObject({
      valid: true,
      details: { replicas: 1 },
    });
  });

  test("a silent node is judged by its last status", () => {
    expect(
      judged([sample(9 * second, "n2", 5), sample(10 * second, "n1", 9), sample(20 * second, "n1", 9)]).valid,
    ).toBe(true);
  });
});
