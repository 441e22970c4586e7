// Shows which finds of a run at speed 4 stay violations, which need normal speed, and when the machine has kept up.
import { describe, expect, test } from "vitest";
import { History, type HistoryEvent, type NodeDetails } from "../history/index.js";
import { nodeEvent } from "../history/testing/node-events.js";
import { checkCrashes } from "./checkers/crash.js";
import type { Verdict } from "./common/verdict.js";
import { endingBy, endNs, judged, noting, run, servingNothing, speeding, waitedOut } from "./testing/changed-runs.js";
import { withEvent } from "./testing/changed-runs.js";
import { wholeRun } from "./testing/run-events.js";

const causeOf = ({ unknown }: Pick<Verdict, "unknown">) => unknown[0]?.cause;
const staleReads = { events: wholeRun({ operations: 240, bug: "stale-reads" }).events };

test("a correct run is valid at a higher speed, and its verdict states that speed", () => {
  const { valid, speed } = judged(speeding(withEvent()));
  expect([valid, speed]).toEqual([true, { factor: 4, by: "clock", isPromised: true, keptUp: true }]);
});

test("a stale read stays a violation if the system has promised to be safe at that speed", () => {
  expect(judged(speeding(staleReads)).violations[0]?.class).toBe("stale read");
});

test("without that promise, a stale read needs normal speed, and the advice names the promise", () => {
  const verdict = judged(speeding(staleReads, { isPromised: false }));

  expect([verdict.valid, causeOf(verdict)]).toEqual(["unknown", "needs-normal-speed"]);
  expect(verdict.unknown[0]?.advice).toContain("docs/faults.md#promise-a-highest-speed");
});

test.for(["clock", "settings"] as const)("an outage at a higher speed by %s is no violation and no suspect", (by) => {
  const outage = waitedOut(servingNothing);
  const verdict = judged(speeding(outage, { by }));

  expect(judged(outage).valid).toBe(false);
  expect([verdict.valid, causeOf(verdict), verdict.owner]).toEqual(["unknown", "needs-normal-speed", "setup"]);
});

test("a suspicion of the system needs normal speed too, and stays in the list of reasons", () => {
  const { events = [] } = endingBy("may-exit-by-design");
  const verdict = judged(speeding({ events: events as readonly HistoryEvent[] }));

  expect(verdict.owner).toBe("setup");
  expect(verdict.unknown.map(({ cause }) => cause)).toEqual(["needs-normal-speed", "may-exit-by-design"]);
});

describe("a crash", () => {
  const crashAtSpeed = (detail: Partial<NodeDetails["exited"]>) => {
    const exit = nodeEvent("exited", "n1", 1e9, { expected: false, detail });
    return checkCrashes(History.of(speeding({ events: [exit] }).events));
  };

  test.for([
    ["a segmentation fault", { signal: "SIGSEGV" }],
    ["a broken invariant", { code: 2, log_tail: ["panic: index 7 is out of range, the log has changed"] }],
    ["a damaged file", { code: 1, log_tail: ["12:00:01.500 ERROR cannot load the snapshot of release 3"] }],
  ] as const)("by %s stays a violation", ([, detail]) => {
    expect(crashAtSpeed(detail).valid).toBe(false);
  });

  test.for([
    ["a watchdog", { code: 1, log_tail: ["FATAL watchdog: the main loop is blocked"] }],
    ["a time-out", { code: 2, log_tail: ["panic: context deadline exceeded"] }],
    ["a lost election", { code: 1, log_tail: ["fatal: leadership lost"] }],
    ["a length of time", { code: 1, log_tail: ["fatal: the disk took 1.5s"] }],
    ["nothing that the log tells", { signal: "SIGABRT" }],
  ] as const)("by %s needs normal speed", ([, detail]) => {
    const result = crashAtSpeed(detail);
    expect([result.valid, causeOf(result)]).toEqual(["unknown", "needs-normal-speed"]);
  });
});

describe("the machine has not kept up", () => {
  const keptUp = (...events: readonly HistoryEvent[]) => judged(speeding(withEvent(...events))).speed?.keptUp;

  test("if a node has waited for a processor for a fifth of the run, which at normal speed is no starvation", () => {
    const waiting = (share: number) =>
      noting("node-starved", { node: "n9", waited_ms: (share * endNs) / 1e6, ran_ms: 1 }, endNs);

    expect([keptUp(waiting(0.05)), keptUp(waiting(0.2))]).toEqual([true, false]);
  });

  test("if a group has lost its leader twice without a fault", () => {
    const detail = { group: 0, from: "n1", to: "n2" };
    const election = (afterNs: number) => nodeEvent("leader-change", "n2", endNs + afterNs, { detail });

    expect(run.events.some(({ type }) => type === "fault")).toBe(true);
    expect([keptUp(election(1)), keptUp(election(1), election(2))]).toEqual([true, false]);
  });
});
