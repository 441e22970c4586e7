// Each checker besides linearizability finds its anomalies, and ignores harmless lookalikes.
// checkers.property.test.ts compares them with the linearizability checker.
import { describe, expect, test } from "vitest";
import type { FaultSpan } from "../common/faults.js";
import type { StatusSample } from "../common/judge-input.js";
import { cas, get, operation, operations, put } from "../testing/builders.js";
import { checkAvailability } from "./availability.js";
import { checkBallots } from "./ballots.js";
import { checkFailedButSeen } from "./failed-but-seen.js";
import { historyOf } from "../testing/events-of.js";
import { splitByKey } from "../common/keys.js";
import { failed, reported, type Maker } from "../testing/makers.js";

describe("failed-but-seen", () => {
  const judge = (...makers: readonly Maker[]) => checkFailedButSeen(splitByKey(operations(...makers)), 0);

  test("a read of a failed write is reported with both operations", () => {
    const result = judge(failed(put(5, 0, 1)), get(5, 2, 3));
    expect(reported(result)).toEqual(["read of a failed write: put 0+1"]);
    expect(result.violations[0]?.message).toMatch(
      /returned 5 at .* s, but put 5 by process \d+ failed at .* s, and no other operation that could have left 5 there had begun by then\.$/,
    );
    const compared = (index: number) =>
      operation(index, "cas", { expected: 1, new: 5 }, { status: "mismatch", observed: 2 }, 0, 1);
    expect(judge(compared, get(5, 2, 3)).violations[0]?.message).toMatch(
      /, but cas 1→5 by process \d+ answered "mismatch", having seen 2 at .* s, and no other operation that could have left 5 there had begun by then\.$/,
    );
    const reported5 = (index: number) => operation(index, "put", 6, { previous: 5 }, 2, 3);
    expect(reported(judge(failed(cas(1, 5, 0, 1)), reported5))).toEqual(["read of a failed write: cas 0+1"]);
  });

  test("a value with another possible writer, or the initial value, proves nothing", () => {
    expect(judge(failed(put(5, 0, 1)), put(5, 0, null), get(5, 2, 3)).valid).toBe(true);
    expect(judge(failed(put(0, 0, 1)), get(0, 2, 3)).valid).toBe(true);
    expect(judge(failed(put(null, 0, 1)), get(null, 2, 3)).valid).toBe(true);
    expect(judge(failed(put(5, 0, 1)), get(6, 2, 3)).valid).toBe(true);
  });
});

describe("ballots", () => {
  const sample = (timeNs: number, node: string, leader: string | null, ballot: string, group = 0): StatusSample => ({
    timeNs,
    node,
    groups: [{ group, leader, ballot, decidedIndex: 0, logHash: "" }],
  });

  test("two nodes that led one group under one ballot are named, with when", () => {
    const result = checkBallots([sample(1e9, "n1", "n1", "3.n1"), sample(2e9, "n2", "n2", "3.n1")]);
    expect(result.valid).toBe(false);
    expect(result.violations.map(({ message }) => message)).toEqual([
      "In group 0, nodes n1 (at 1.000 s) and n2 (at 2.000 s) both led under ballot 3.n1.",
    ]);
  });

  test("in two groups, or under two ballots, there may be two leaders; what a node hears of others proves nothing", () => {
    expect(checkBallots([sample(1, "n1", "n1", "3"), sample(2, "n2", "n2", "3", 1)]).valid).toBe(true);
    expect(checkBallots([sample(1, "n1", "n1", "3"), sample(2, "n2", "n2", "4")]).valid).toBe(true);
    expect(checkBallots([sample(1, "n1", "n1", "3"), sample(2, "n2", "n3", "3")]).valid).toBe(true);
  });

  test("a ballot that falls is a broken promise, once for each group", () => {
    const result = checkBallots([
      sample(1, "n1", "n2", "12.a"),
      sample(2e9, "n1", "n2", "9.b"),
      sample(3e9, "n1", "n2", "8.b"),
    ]);
    expect(result.violations.map(({ message }) => message)).toEqual([
      "In group 0, node n1 went from ballot 12.a to 9.b (seen at 2.000 s): it broke its promise.",
    ]);
    expect(
      checkBallots([sample(1, "n1", "n2", "9.b"), sample(2, "n1", "n2", "12.a"), sample(3, "n2", "n2", "9.b")]).valid,
    ).toBe(true);
  });

  test("a leader that was restarted must not lead on under its old ballot; a new ballot, or following under it, is right", () => {
    const leading = (timeNs: number, incarnation: number, ballot: string, leads = true): StatusSample => ({
      timeNs,
      node: "n1",
      incarnation,
      groups: [{ group: 0, leader: "n1", leads, ballot, decidedIndex: 0, logHash: "" }],
    });
    const first = leading(1e9, 1, "3.n1");
    expect(checkBallots([first, leading(2e9, 2, "3.n1")]).violations.map(({ message }) => message)).toEqual([
      "In group 0, node n1 led under ballot 3.n1 (at 1.000 s), was restarted, and led on under it (seen at 2.000 s): two logs of one ballot may exist.",
    ]);
    expect(checkBallots([first, leading(2e9, 1, "3.n1"), leading(3e9, 2, "3.n1", false)]).valid).toBe(true);
    expect(checkBallots([first, leading(2e9, 2, "4.n1")]).valid).toBe(true);
  });

  test("a node must not return to a non-numeric ballot that it left", () => {
    const seen = (...ballots: readonly string[]) =>
      checkBallots(ballots.map((ballot, at) => sample(at, "n1", "n2", ballot))).valid;
    expect(seen("b", "b", "a", "c")).toBe(true);
    expect(seen("b", "a", "b")).toBe(false);
  });

  test("samples without a leader or a ballot are ignored", () => {
    const bare = { timeNs: 3, node: "n1", groups: [{ group: 0, leader: "n1", decidedIndex: 0, logHash: "" }] };
    const result = checkBallots([sample(1, "n1", "n2", "5"), sample(2, "n1", null, "0"), bare]);
    expect([result.valid, result.details]).toEqual([true, { samples: 1, reigns: 0 }]);
  });
});

describe("availability", () => {
  test("reports the longest gaps and the recovery time after each fault", () => {
    const ms = (time: number) => time * 1e6;
    const history = operations(
      put(1, ms(0), ms(10)),
      put(2, ms(20), ms(50)),
      put(3, ms(60), null),
      put(4, ms(70), ms(400)),
      put(5, ms(500), ms(510)),
    ).map((one, at) => ({ ...one, key: at === 4 ? "b" : "a" }));
    const span = (fault: number, confirmedOff: number | null): FaultSpan => ({
      fault,
      kind: "kill",
      targets: ["n1"],
      requested: ms(40),
      confirmedOn: ms(45),
      healRequested: ms(90),
      confirmedOff,
      trouble: null,
      offeredBytes: null,
      series: null,
      cuts: [],
      deliveredBytes: null,
    });
    const { valid, details } = checkAvailability({
      history: historyOf(history, [
        { type: "phase", time: ms(450), phase: "quiet" },
        { type: "phase", time: ms(600), phase: "end" },
      ]),
      groups: [
        { group: 0, members: ["n1"] },
        { group: 1, members: ["n1"] },
      ],
      groupOfKey: (key) => (key === "a" ? 0 : 1),
      boundMs: 1000,
      faults: [span(0, ms(100)), span(1, null), span(2, ms(520))],
    });
    // Group 0 is not asked in the quiet phase.
    expect(valid).toBe("unknown");
    expect(details).toMatchObject({
      longest_gap: { gap_ms: 350, from_ns: ms(50) },
      longest_gap_of_groups: [
        { group: 0, gap_ms: 350, from_ns: ms(50) },
        { group: 1, gap_ms: 10, from_ns: ms(500) },
      ],
      recoveries: [
        { fault: 0, kind: "kill", healed_ns: ms(100), answered_after_ms: 300 },
        { fault: 2, kind: "kill", healed_ns: ms(520), answered_after_ms: null },
      ],
    });
  });
});
