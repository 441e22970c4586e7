// Tests how the roles that nodes reported become the rows of the table of leaders.
import { expect, test } from "vitest";
import type { LeaderRecord } from "../../payload.js";
import { leaderTerms } from "./leader-terms.js";

function record(timeNs: number, role: LeaderRecord["role"], ballot: string): LeaderRecord {
  return { timeNs, role, leader: null, ballot };
}

test("a leader's term lasts until it follows or falls silent, and the last term lasts until the run ends", () => {
  const n1 = [record(0, "leader", "1"), record(30, "silent", ""), record(60, "leader", "3")];
  const n2 = [record(20, "leader", "2"), record(25, "leader", "2b"), record(50, "follower", "3")];
  const nodes = [
    { node: "n1", records: n1 },
    { node: "n2", records: n2 },
  ];

  expect(leaderTerms([{ group: 0, nodes }], 100)).toEqual([
    { group: 0, node: "n1", ballot: "1", fromNs: 0, toNs: 30 },
    { group: 0, node: "n2", ballot: "2", fromNs: 20, toNs: 50 },
    { group: 0, node: "n1", ballot: "3", fromNs: 60, toNs: 100 },
  ]);
});
