// When the checker of effects dares to judge, and what it says. effects.property.test.ts covers its rules.
import { expect, test } from "vitest";
import type { HistoryEvent, Outcome } from "../../../history/index.js";
import type { Violation } from "../../../checker/index.js";
import type { Recorded } from "../../../checker/common/judge-input.js";
import { operation } from "../../../checker/testing/builders.js";
import { effectsModel } from "./checker.js";
import {
  effectsAwaited,
  effectsPromised,
  insertsRepeated,
  serviceCalled,
  type EffectsAwaited,
  type EffectsPromise,
  type ServiceCall,
} from "./events.js";
import { requestBroken } from "../requests/events.js";

const first = 1_100_000_001;
const second = 1_100_000_002;
const secondNs = 1e9;

/** A run in which both ids were accepted, and the outside service then got these calls. */
function runWith(
  calls: readonly Partial<ServiceCall>[],
  outcome: EffectsAwaited["outcome"] | null = "stopped",
  promise: Partial<EffectsPromise> = {},
  wait: Partial<EffectsAwaited> = {},
): Recorded {
  const operations = [first, second].map((id, index) =>
    operation(index, "submit", id, null, index * secondNs, (index + 0.5) * secondNs, { process: index, node: "api" }),
  );
  const events: HistoryEvent[] = [
    { type: "phase", time: 0, phase: "load" },
    { time: 0, ...effectsPromised.of({ delivery: "exactly-once", ordered: false, source: "service", ...promise }) },
    ...calls.map((fields, index): HistoryEvent => {
      const call = { caller: "relay", method: "POST", path: "/charges", ids: [first], result: "carried-out" } as const;
      return { time: (2 + index) * secondNs, ...serviceCalled.of({ ...call, ...fields }) };
    }),
  ];
  if (outcome !== null)
    events.push({ time: 40 * secondNs, ...effectsAwaited.of({ outcome, bound_ms: 30_000, ...wait }) });
  return { mode: "run", initial: null, faults: [], operations, events };
}

const { checker } = effectsModel;

test("a repeat after a lost answer is told with both calls, and with the advice to send a key", () => {
  const { violations } = checker.check(runWith([{ trouble: "lose-answer" }, {}, { ids: [second] }]));

  expect(violations?.map(({ message }) => message)).toEqual([
    "The id 1100000001 was submitted by process 0 (api) at 0.000 s, and accepted. The outside service carried it out twice: for POST /charges by relay at 2.000 s, whose answer Minos dropped, and again for POST /charges by relay at 3.000 s. A caller without an answer cannot know whether its call was carried out, so exactly once needs an idempotency key: send the same header Idempotency-Key with each try.",
  ]);
});

test("an id with three effects is said to have three, as in its story", () => {
  const { violations } = checker.check(runWith([{}, {}, {}, { ids: [second] }]));

  expect(violations?.[0]?.message).toContain("The outside service carried it out 3 times: for POST /charges");
});

test("a duplicate has a site only if the remedy is the same under any fault", () => {
  const siteOf = (keys: readonly (string | undefined)[], promise: Partial<EffectsPromise> = {}) => {
    const calls = [...keys.map((key) => ({ route: "POST /charges", idempotency_key: key })), { ids: [second] }];
    const [violation] = checker.check(runWith(calls, "stopped", promise)).violations as readonly Violation[];
    return violation?.window?.site;
  };

  expect(siteOf([undefined, undefined])).toBe("at POST /charges without an idempotency key");
  expect(siteOf(["a", "b"])).toBe("at POST /charges with a new idempotency key");
  expect(siteOf([undefined, undefined], { delivery: "at-most-once" })).toBeUndefined();
});

test.each([
  ["the insert, if both were confirmed", true, { trouble: "lose-answer" }, "at a repeated INSERT INTO orders"],
  ["the insert, if nothing has disturbed its first call", false, {}, "at a repeated INSERT INTO orders"],
  [
    "the call, if that was disturbed and an insert was not confirmed",
    false,
    { trouble: "lose-answer" },
    "at POST with a new idempotency key",
  ],
] as const)("the site of a duplicate that was inserted twice is %s", (_, isCertain, firstCall, site) => {
  const run = runWith([{ idempotency_key: "a", ...firstCall }, { idempotency_key: "b" }, { ids: [second] }]);
  const insert = { id: String(first), kind: "INSERT INTO orders", from_ns: 1e8, to_ns: 2e8, is_certain: isCertain };
  const events = [...(run.events ?? []), { time: 41 * secondNs, ...insertsRepeated.of({ inserts: [insert] }) }];

  const [violation] = checker.check({ ...run, events }).violations as readonly Violation[];

  expect(violation?.window?.site).toBe(site);
});

const brokenAt = (seconds: number, kind: string, id: number): HistoryEvent => ({
  time: seconds * secondNs,
  ...requestBroken.of({ link: "relay>db", caller: "relay", server: "db", kind, how: "answer-lost", ids: [id] }),
});

test.each([
  ["the first break after its effect", {}, 2.1],
  ["its lost answer, if it had one", { trouble: "lose-answer" }, 2],
] as const)("a duplicate is dated by %s, and not by a break of its retry", (_, firstCall, seconds) => {
  const run = runWith([firstCall, {}, { ids: [second] }]);
  const events = [...(run.events ?? [])].toSpliced(
    3,
    0,
    brokenAt(2.1, "COMMIT", first),
    brokenAt(2.9, "SELECT", first),
  );

  expect(checker.check({ ...run, events }).violations?.[0]).toHaveProperty("window.likelyNs", seconds * secondNs);
});

test("a loss is dated by the broken request that carried its id, and not by a later one of another id", () => {
  const run = runWith([{ ids: [second] }]);
  const events = [...(run.events ?? [])].toSpliced(
    -1,
    0,
    brokenAt(8, "BRPOP jobs", first),
    brokenAt(9, "DEL jobs", second),
  );

  const { violations } = checker.check({ ...run, events });

  expect(violations?.[0]).toHaveProperty("window", {
    fromNs: 0,
    likelyNs: 8 * secondNs,
    toNs: 8 * secondNs,
    requests: ["BRPOP jobs"],
  });
});

test("a repeat of an undisturbed call is not blamed on a lost answer", () => {
  const { violations } = checker.check(runWith([{}, {}, { ids: [second] }]));

  expect(violations?.[0]?.message).toContain("Minos did not disturb the first call");
});

test("an id that shares its idempotency key with another one is lost, and the message says why", () => {
  const { violations } = checker.check(runWith([{}, { ids: [second], result: "repeat" }]));

  expect(violations).toMatchObject([{ class: "lost effect", timeNs: 40 * secondNs }]);
  expect(violations?.[0]?.message).toContain("had the idempotency key of an earlier call");
});

test("a lost id was due when the id after it had its effect, long before its loss was certain", () => {
  const { violations } = checker.check(runWith([{ ids: [second] }]));

  expect(violations).toMatchObject([{ timeNs: 40 * secondNs, window: { toNs: 2 * secondNs } }]);
  expect(violations?.[0]?.message).toContain("A later id on its key had its effect by 2.000 s.");
});

test("an id was not lost before the last call that named it", () => {
  const { violations } = checker.check(runWith([{ ids: [second] }, { result: "repeat" }]));

  expect(violations).toMatchObject([{ window: { toNs: 3 * secondNs } }]);
});

test("one call that names several ids is an effect of each, and a number that nobody submitted is ignored", () => {
  expect(checker.check(runWith([{ ids: [first, 1_200_000_000, second] }])).valid).toBe(true);
});

test.each<readonly [string, Recorded]>([
  ["the run has not waited", runWith([{}], null)],
  ["effects were still arriving", runWith([{}], "still-arriving")],
  ["the system had not recovered", { ...runWith([{}]), isUnsettled: true }],
  ["the application never called", runWith([])],
  ["no call named an id", runWith([{ ids: [] }])],
  ["the body of a call could not be read", runWith([{}, { ids: [], unread_body: true }])],
])("a missing effect is unknown, and no violation, if %s", (_, run) => {
  expect(checker.check(run).valid).toBe("unknown");
});

test("the ids of one call have their effects at once, and those of two calls do not", () => {
  const validOf = (calls: readonly Partial<ServiceCall>[]) =>
    checker.check(runWith(calls, "arrived", { ordered: true })).valid;

  expect(validOf([{ ids: [second, first] }])).toBe(true);
  expect(validOf([{ ids: [second] }, { ids: [first] }])).toBe(false);
});

/** An ordered run in which the second id is refused, the first accepted, and the second accepted in a try at `retryNs`. */
function runWithRetry(retryNs: number, calls: readonly Partial<ServiceCall>[]): Recorded {
  const operations = [
    operation(0, "submit", second, null, 0, 0.1 * secondNs, { outcome: "fail" }),
    operation(1, "submit", first, null, 0.2 * secondNs, 0.3 * secondNs),
    operation(2, "submit", second, null, retryNs, retryNs + 1),
  ];
  return { ...runWith(calls, "arrived", { ordered: true }), operations };
}

test("a refused submit does not allow its id to overtake one that was accepted before the retry", () => {
  const { violations } = checker.check(runWithRetry(secondNs, [{ ids: [second] }, { ids: [first] }]));

  expect(violations).toMatchObject([{ class: "reordered effect" }]);
  expect(violations?.[0]?.message).toContain("before 1100000002 was submitted at 1.000 s");
});

test("a retried id may share its call with one that was accepted before the retry", () => {
  expect(checker.check(runWithRetry(secondNs, [{ ids: [second, first] }])).valid).toBe(true);
});

test("a retry does not explain an effect that came before it, and that effect is the only violation", () => {
  const { violations } = checker.check(runWithRetry(10 * secondNs, [{ ids: [second] }, { ids: [first] }]));

  expect(violations).toMatchObject([{ class: "effect of a refused submit", operations: [0] }]);
});

test("among random numbers, only a call with a single submitted id proves a duplicate", () => {
  const checksums = { ids: Array.from({ length: 10 }, (_, index) => 1_200_000_000 + 7_919 * index) };

  expect(checker.check(runWith([checksums, {}, { ids: [second, first] }])).valid).toBe("unknown");
  expect(checker.check(runWith([checksums, {}, { ids: [second] }, {}])).valid).toBe(false);
  expect(checker.check(runWith([{}, { ids: [second] }, { ids: [second, first] }])).valid).toBe(false);
});

/** A run whose final listings end with these outcomes. Each that succeeds has only the first id. */
function runWithListings(outcomes: readonly Outcome[]): Recorded {
  const run = runWith([], "stopped", { source: "client" });
  const listings = outcomes.map((outcome, index) => {
    const callNs = (3 + index) * secondNs;
    const output = outcome === "ok" ? [first] : null;
    return operation(2 + index, "effects", null, output, callNs, callNs + 1, { outcome, callEvent: 0 });
  });

  // Only the mark of a final read is needed of the listings' calls.
  const finalCall = { type: "invoke", phase: "final-read" } as HistoryEvent;
  return { ...run, operations: [...run.operations, ...listings], events: [finalCall, ...run.events] };
}

test("a listing proves no loss if all later ones have failed", () => {
  expect(checker.check(runWithListings(["ok", "fail"])).unknown).toMatchObject([{ cause: "not-settled" }]);
  expect(checker.check(runWithListings(["ok", "fail", "ok"])).violations).toMatchObject([{ class: "lost effect" }]);
});

test("the check of a growing history reports a duplicate, and never a loss", () => {
  const { violations } = checker.checkPrefix?.(runWith([{}, {}])) ?? {};

  expect(violations).toMatchObject([{ class: "duplicate effect" }]);
});

test("without a stated bound, a missing effect is only overdue, unless the client has no work left", () => {
  const judged = (outcome: EffectsAwaited["outcome"]) =>
    checker.check(runWith([{}], outcome, {}, { is_bound_assumed: true }));

  expect(judged("stopped")).toMatchObject({
    valid: "unknown",
    unknown: [{ cause: "overdue", suspected: { class: "overdue effect" } }],
  });
  expect(judged("no-work-left")).toMatchObject({ valid: false, violations: [{ class: "lost effect" }] });
});

test("the window of a duplicate ends at the call whose answer was lost, however late the retry comes", () => {
  const { violations } = checker.check(runWith([{ trouble: "lose-answer" }, { ids: [second] }, {}]));

  expect(violations).toMatchObject([{ timeNs: 4 * secondNs, window: { toNs: 2 * secondNs } }]);
});

test("a violation says how many effects it stands for", () => {
  const { violations } = checker.check(runWith([{ ids: [first, second] }, { ids: [first, second] }]));

  expect(violations?.[0]?.message).toMatch(/^2 of 2 effects happened more than once\./);
});

test("losses that a wait between trials has shown are counted among all ids of the run, as the story counts them", () => {
  const run = runWith([{ ids: [second + 1] }]);
  const submit = (index: number, atS: number) =>
    operation(index, "submit", first + index, null, atS * secondNs, (atS + 0.1) * secondNs, { process: index });
  const operations = [submit(0, 0), submit(1, 1), submit(2, 1.5), submit(3, 41)];
  const events: HistoryEvent[] = [...(run.events ?? []), { type: "phase", time: 42 * secondNs, phase: "heal" }];

  const { violations = [], message } = checker.check({ ...run, operations, events });

  expect(violations[0]?.message).toMatch(/^2 of 4 effects were lost/);
  expect(message).toContain("Of 4 accepted ids");
});

test("a second PUT with another body is told why it is no repeat", () => {
  const puts = ["a", "b"].map((digest) => ({ method: "PUT", digest }));

  const { violations } = checker.check(runWith([...puts, { ids: [second] }]));

  expect(violations?.[0]?.message).toContain("these two differed in their queries or bodies");
});

test("an effect that only further load has brought is lost, and the message says when it came", () => {
  const run = runWith([{}]);
  const detail = { caller: "relay", method: "POST", path: "/charges", ids: [second], result: "carried-out" } as const;
  const later: readonly HistoryEvent[] = [
    { time: 41 * secondNs, ...serviceCalled.of(detail) },
    { type: "phase", time: 42 * secondNs, phase: "heal" },
  ];

  const { violations } = checker.check({ ...run, events: [...(run.events ?? []), ...later] });

  expect(violations).toMatchObject([{ class: "lost effect", timeNs: 40 * secondNs }]);
  expect(violations?.[0]?.message).toContain("It had no effect while the load was off.");
  expect(violations?.[0]?.message).toContain("Minos saw its effect only at 41.000 s");
});
