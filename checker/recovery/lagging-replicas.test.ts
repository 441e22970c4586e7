// What the record of a lagging replica means, and which node the verdict of an outage names.
import { describe, expect, test } from "vitest";
import type { RunnerDetails } from "../../history/index.js";
import type { StatusSample } from "../common/judge-input.js";
import { damageOf, fullDiskOf, needsOperator, wrongClock } from "../testing/excuses.js";
import { judgeRecoveringRun, type RecoveringRunOptions } from "../testing/recovering-run.js";
import { runnerEvent } from "../testing/small-run.js";

const stuck = { node: "n2", group: 0, position: 7, target: 9, group_position: 80, waited_ms: 5_000, is_stuck: true };

function judgeLag(change: Partial<RunnerDetails["lagging-replica"]>, options: Partial<RecoveringRunOptions> = {}) {
  const { furtherEvents = [] } = options;
  const lag = runnerEvent(10e9, "lagging-replica", { ...stuck, ...change });
  const verdict = judgeRecoveringRun({ errorOf: () => null, ...options, furtherEvents: [...furtherEvents, lag] });
  // The check of the quiet phase has the same name, and comes first.
  return verdict.checkers.findLast(({ checker }) => checker === "catch-up");
}

describe("a replica that lags under load", () => {
  test("is a violation with a time if it stood still while its group went on", () => {
    expect(judgeLag({})?.violations).toMatchObject([
      {
        fingerprint: "unavailable/catch-up/replica",
        timeNs: 10e9,
        message:
          "Node n2 did not catch up with the other replicas from 5.000 s to 10.000 s: it stayed at 7 decisions, while another replica went from 9 to 80. All faults were healed, and the load ran.",
      },
    ]);
  });

  test.for([
    ["it moved", { is_stuck: false }],
    ["its group stood still too", { group_position: 9 }],
  ] as const)("is only a warning if %s", ([, change]) => {
    expect(judgeLag(change)).toMatchObject({ valid: true, warnings: [expect.stringMatching(/^n2 did not catch up/)] });
  });

  const starved = [6, 7, 8, 9, 10].map((second) =>
    runnerEvent(second * 1e9, "node-starved", { node: "n2", waited_ms: 900, ran_ms: 1 }),
  );

  test.for<[string, Partial<RecoveringRunOptions>, string]>([
    ["the node had no processor", { furtherEvents: starved }, "nodes-starved"],
    ["the system may need an operator", { excuses: [needsOperator] }, "recovery-not-promised"],
    ["another node is damaged", { excuses: [damageOf("n3")] }, "stopped-working"],
  ])("is unknown if %s", ([, options, cause]) => {
    expect(judgeLag({}, options)).toMatchObject({ valid: "unknown", unknown: [{ cause }] });
  });
});

/** The statuses of 17 s. The function gives the position of n2 at each tick of 100 ms, and its peers have the tick. */
const statusesOfN2 = (positionAt: (tick: number) => number): StatusSample[] =>
  Array.from({ length: 170 }, (_, tick) =>
    ["n1", "n2", "n3"].map((node) => ({
      timeNs: tick * 100e6,
      node,
      isReady: true,
      groups: [{ group: 0, decidedIndex: node === "n2" ? positionAt(tick) : tick }],
    })),
  ).flat();

describe("a replica that is more than a bound behind at the end", () => {
  const resultAtEnd = (positionAt: (tick: number) => number) =>
    judgeRecoveringRun({ errorOf: () => null, statuses: statusesOfN2(positionAt) }).checkers.find(
      ({ checker }) => checker === "catch-up",
    );

  test("is only a warning if it still moves, as it is between trials", () => {
    expect(resultAtEnd((tick) => Math.floor(tick / 10))).toMatchObject({
      valid: true,
      warnings: [expect.stringMatching(/^n2 never caught up .* but it was still moving$/)],
    });
  });

  test.for<[string, (tick: number) => number]>([
    ["it has moved only early in the bound", (tick) => (tick < 125 ? 5 : 7)],
    ["it has only returned to where it had been", (tick) => (tick >= 140 && tick < 160 ? 0 : 7)],
  ])("is a violation if %s", ([, positionAt]) => {
    expect(resultAtEnd(positionAt)?.valid).toBe(false);
  });
});

test("the excuse of a stuck replica does not hide a stuck replica of another group", () => {
  const groups = [
    { group: 0, members: ["n1", "n2", "n3"] },
    { group: 1, members: ["n4", "n5", "n6"] },
  ];
  const result = judgeLag(
    {},
    {
      groups,
      excuses: [damageOf("n4")],
      furtherEvents: [runnerEvent(10e9, "lagging-replica", { ...stuck, node: "n5", group: 1 })],
    },
  );

  expect(result).toMatchObject({ violations: [{ replica: "n2" }], unknown: [{ cause: "stopped-working" }] });
});

describe("a stuck replica gets the same verdict between trials as at the end", () => {
  const statuses = statusesOfN2((tick) => Math.min(tick, 7));

  test.for<[string, Partial<RecoveringRunOptions>, string]>([
    ["without an excuse", {}, "unavailable/catch-up/replica"],
    ["if the system may need an operator", { excuses: [needsOperator] }, "recovery-not-promised"],
    ["after a full disk", { excuses: [fullDiskOf("n2")] }, "recovery-not-promised"],
    ["after a wrong clock", { excuses: [wrongClock] }, "stopped-working"],
    ["after damage to a peer", { excuses: [damageOf("n3")] }, "stopped-working"],
    ["after damage in another group", { excuses: [damageOf("n4")] }, "unavailable/catch-up/replica"],
    ["if nobody has stated the bound", { isBoundAssumed: true }, "overdue"],
  ])("%s", ([, options, finding]) => {
    const findingOf = (evidence: Partial<RecoveringRunOptions>) => {
      const { violations, unknown } = judgeRecoveringRun({ errorOf: () => null, ...options, ...evidence });
      return violations[0]?.fingerprint ?? unknown[0]?.cause;
    };

    expect(findingOf({ statuses })).toBe(finding);
    expect(findingOf({ furtherEvents: [runnerEvent(10e9, "lagging-replica", stuck)] })).toBe(finding);
  });
});

describe("the verdict of an outage that begins with the restart of n1", () => {
  const errorOf: RecoveringRunOptions["errorOf"] = ({ age }) => (age >= 0 ? "timed out" : null);

  /** All nodes are ready. n1 and n3 stop at 30 decisions when the outage begins, and n2 stops at `lastOfN2`. */
  const statusesWith = (lastOfN2: number): StatusSample[] =>
    Array.from({ length: 170 }, (_, tick) =>
      ["n1", "n2", "n3"].map((node) => ({
        timeNs: tick * 100e6,
        node,
        isReady: true,
        groups: [{ group: 0, decidedIndex: Math.min(tick, node === "n2" ? lastOfN2 : 30) }],
      })),
    ).flat();

  const messageWith = (lastOfN2: number) =>
    judgeRecoveringRun({ errorOf, statuses: statusesWith(lastOfN2) }).violations.find(
      ({ checker }) => checker === "availability",
    )?.message;

  test("names the replica that was stuck, and not the restarted node that is ready", () => {
    expect(messageWith(5)).toMatch(/\. Node n2 had stayed at 5 decisions since 0\.500 s, while n1 had 30\.$/);
  });

  test("names the restarted node if no replica is behind", () => {
    expect(messageWith(30)).toMatch(/\. Node n1 did not come back after its restart/);
  });
});
