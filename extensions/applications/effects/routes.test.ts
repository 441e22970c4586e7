// How the calls of an id on several routes are judged, and when its repeats show a broken set-up instead of a bug.
import { expect, test } from "vitest";
import type { HistoryEvent } from "../../../history/index.js";
import { operation } from "../../../checker/testing/builders.js";
import { earlyTrial } from "../../../checker/testing/small-run.js";
import { effectsModel } from "./checker.js";
import { effectsAwaited, effectsPromised, serviceCalled, type EffectsPromise, type ServiceCall } from "./events.js";

type Calls = readonly Partial<ServiceCall>[];

const authorise = { route: "POST /authorizations" };
const charge = { route: "POST /charges" };
const refusedCharge = { ...charge, result: "refused", trouble: "throttle" } as const;
const fallBack = { route: "POST /invoices" };

/** Judges a run that submits one id each second. Twelve ids make the `usual` calls, and then one makes the `last`. */
function judge(
  usual: Calls | ((index: number) => Calls),
  last: Calls,
  promise: Partial<EffectsPromise> = {},
  faults: readonly HistoryEvent[] = [],
) {
  const callsOfIds = [
    ...Array.from({ length: 12 }, (_, index) => (typeof usual === "function" ? usual(index) : usual)),
    last,
  ];
  const idOf = (index: number): number => 1_100_000_001 + index;
  const operations = callsOfIds.map((_, index) =>
    operation(index, "submit", idOf(index), null, index * 1e9, index * 1e9 + 1),
  );

  const calls = callsOfIds.flatMap((ofId, index) =>
    ofId.map((fields, position): HistoryEvent => ({
      time: index * 1e9 + (position + 1) * 1e8,
      ...serviceCalled.of({
        caller: "relay",
        method: "POST",
        path: "/",
        ids: [idOf(index)],
        result: "carried-out",
        status: 200,
        ...fields,
      }),
    })),
  );
  const detail = { delivery: "exactly-once", ordered: false, source: "service", ...promise } as const;
  const events: HistoryEvent[] = [
    { time: 0, ...effectsPromised.of(detail) },
    ...faults,
    ...calls,
    { time: 60e9, ...effectsAwaited.of({ outcome: "stopped", bound_ms: 30_000 }) },
  ];

  const result = effectsModel.checker.check({ mode: "run", initial: null, faults: [], operations, events });
  return result.violations?.[0]?.class ?? result.unknown?.[0]?.cause ?? "valid";
}

test.each<[string, Calls, string]>([
  ["one call on each route is valid", [authorise, charge], "valid"],
  ["a second charge is a duplicate", [authorise, charge, charge], "duplicate effect"],
  ["a charge that is given up after a refusal is lost", [authorise, refusedCharge], "lost effect"],
  ["a charge that is tried again after a refusal is valid", [authorise, refusedCharge, charge], "valid"],
  ["another route may replace a refused charge", [authorise, refusedCharge, fallBack], "valid"],
  ["an earlier step does not replace a refused charge", [authorise, fallBack, refusedCharge], "lost effect"],
  [
    "a charge that the mock rejects is no loss, even if a lookup follows",
    [authorise, refusedCharge, { ...charge, result: "rejected" }, { route: "GET /charges", result: "lookup" }],
    "no-observation",
  ],
  ["a charge that was never tried is only suspected", [authorise], "overdue"],
  ["an id that the mock rejects is no loss", [{ ...authorise, result: "rejected" }], "no-observation"],
  [
    "a retry with another body breaks same_body",
    [authorise, charge, { ...charge, result: "repeat", other_body: "forbidden" }],
    "key with two bodies",
  ],
])("if ids are authorised and charged, %s", (_, last, verdict) => {
  expect(judge([authorise, charge], last)).toBe(verdict);
});

test("a step that only some healthy ids take does not hide a missing charge", () => {
  const receipt = { route: "MAIL *@example.com" };
  const usual = (index: number): Calls => (index % 2 === 0 ? [charge] : [charge, receipt]);

  expect(judge(usual, [refusedCharge, receipt])).toBe("lost effect");
  expect(judge(usual, [receipt])).toBe("overdue");
});

test("each id owes the stated routes, and no others", () => {
  expect(judge([authorise, charge], [authorise], { routes: [charge.route] })).toBe("lost effect");
  expect(judge([authorise, charge], [charge], { routes: [charge.route] })).toBe("valid");
});

test("a stated route that no call has taken is a mistake in the set-up", () => {
  expect(judge([charge], [charge], { routes: ["POST /chargse"] })).toBe("no-observation");
});

test.each<[string, Calls, string]>([
  ["is retried after each success, the set-up is broken", [charge, charge, charge], "first-id"],
  ["has two different calls on one route, they may be steps", [{ digest: "a" }, { digest: "b" }], "first-id"],
  [
    "has its second step rejected, the run is not valid",
    [authorise, { ...charge, result: "rejected" }],
    "no-observation",
  ],
  ["goes to two receivers on one route, they may be steps", [{ path: "/to/a123" }, { path: "/to/b456" }], "first-id"],
  ["is sent twice, that is a duplicate", [charge, charge], "duplicate effect"],
  [
    "is sent by each of three workers, that is a duplicate",
    ["a", "b", "c"].map((caller) => ({ caller })),
    "duplicate effect",
  ],
])("if without a fault each id %s", (_, calls, verdict) => {
  expect(judge(calls, calls)).toBe(verdict);
});

test("a run that began with an early restart learns the usual routes from its late warm-up", () => {
  const kill = { type: "fault", fault: 1, stage: "requested", kind: "kill", spec: { kind: "kill" } } as const;
  const faults = [...earlyTrial(1e6), { ...kill, time: 11.9e9, targets: ["n1"], evidence: {} }];

  expect(judge([authorise, charge], [authorise], {}, faults)).toBe("overdue");
});
