// One run with a charge, a mail and a row in the ledger for each id, where each kind of effect has its own promise.
import { expect, test } from "vitest";
import { operation } from "../../../checker/testing/builders.js";
import type { HistoryEvent, JsonValue } from "../../../history/index.js";
import { hostDistrusted } from "../outside-service/played-hosts.js";
import { problemOfRoutes } from "../outside-service/routes.js";
import { effectsModel, failuresOfIds } from "./checker.js";
import { effectsAwaited, effectsPromised, serviceCalled, type Delivery } from "./events.js";
import { effectsSettingsOf } from "./workload.js";

/** How often an id has had each effect. */
type Counts = Partial<Record<"charges" | "mails" | "rows", number>>;

const charge = "POST /charges";
const mail = "MAIL *";
const ids = [1_100_000_001, 1_100_000_002] as const;

const promiseOf = (promise: Delivery, routes: JsonValue, functions = ["submit", "effects"]) =>
  effectsSettingsOf({ own: { promise, routes }, functions }).promise;

/** A run in which the first id has each effect once, and the second as often as `counts` says. */
function runWith(counts: Counts, ofMail: Delivery = "at-least-once", ofOthers: Delivery = "exactly-once") {
  const idsWith = (kind: keyof Counts): number[] => [ids[0], ...Array<number>(counts[kind] ?? 1).fill(ids[1])];
  const operations = [
    ...ids.map((id, index) => operation(index, "submit", id, null, index, index + 1)),
    operation(2, "effects", null, idsWith("rows"), 20e9, 21e9),
  ];

  const calls = [
    ...idsWith("charges").map((id) => [charge, id] as const),
    ...idsWith("mails").map((id) => [mail, id] as const),
  ];
  const events: HistoryEvent[] = [
    { time: 0, ...effectsPromised.of(promiseOf(ofOthers, { [mail]: { promise: ofMail } })) },
    ...calls.map(([route, id], index) => ({
      time: (index + 1) * 1e8,
      ...serviceCalled.of({ caller: "n1", method: "POST", path: "/", route, ids: [id], result: "carried-out" }),
    })),
    { time: 30e9, ...effectsAwaited.of({ outcome: "stopped", bound_ms: 10_000, began_ns: 10e9 }) },
  ];
  return { mode: "run", initial: null, faults: [], operations, events } as const;
}

function outcomeOf(run: ReturnType<typeof runWith>) {
  const failure = failuresOfIds(run).get(String(ids[1]));
  const { valid } = effectsModel.checker.check(run);
  return typeof failure === "object" && valid === false ? failure.symptom : valid;
}

test.each<[string, Counts, unknown]>([
  ["one effect of each kind is valid", {}, true],
  ["a second mail is valid", { mails: 2 }, true],
  ["a second charge is a duplicate", { charges: 2 }, { class: "duplicate effect", route: charge }],
  ["a second row is a duplicate", { rows: 2 }, { class: "duplicate effect", is_listed: true }],
  ["a second charge explains its second row", { charges: 2, rows: 2 }, { class: "duplicate effect", route: charge }],
  ["a missing mail is lost", { mails: 0 }, { class: "lost effect", route: mail }],
  ["a missing row is lost", { rows: 0 }, { class: "lost effect", is_listed: true }],
  ["a row without any call is a loss", { charges: 0, mails: 0 }, { class: "lost effect" }],
])("with mails at least once and all else exactly once, %s", (_, counts, outcome) => {
  expect(outcomeOf(runWith(counts))).toEqual(outcome);
});

test("a route that promises at most once may lack its effect, but must not repeat it", () => {
  expect(outcomeOf(runWith({ mails: 0 }, "at-most-once"))).toBe(true);
  expect(outcomeOf(runWith({ mails: 2 }, "at-most-once"))).toEqual({ class: "duplicate effect", route: mail });
});

test("a route that no id has reached is explained by the distrust of its caller, and not by a wrong pattern", () => {
  const run = runWith({});
  const distrust = { time: 0, ...hostDistrusted.of({ host: "mail.example", caller: "n1" }) };
  const withoutMails = run.events.filter((event) => serviceCalled.in([event])[0]?.detail.route !== mail);

  expect(effectsModel.checker.check({ ...run, events: [distrust, ...withoutMails] })).toMatchObject({
    valid: "unknown",
    unknown: [{ message: expect.stringContaining("n1 broke off its TLS connection to mail.example") as string }],
  });
});

test("a route can promise more than the workload does", () => {
  expect(outcomeOf(runWith({ charges: 0, rows: 0 }, "exactly-once", "at-most-once"))).toBe(true);
  expect(outcomeOf(runWith({ mails: 0 }, "exactly-once", "at-most-once"))).toEqual({
    class: "lost effect",
    route: mail,
  });
});

test("calls count beside a listing only if a route has a promise, or the client delivers webhooks", () => {
  expect(promiseOf("exactly-once", { [charge]: { effect: true } })).toEqual({
    delivery: "exactly-once",
    ordered: false,
    source: "client",
  });
  expect(promiseOf("exactly-once", { [mail]: { promise: "at-least-once" } }).source).toBe("both");
  expect(promiseOf("exactly-once", {}, ["submit", "effects", "webhook"]).source).toBe("both");
});

test("an unknown promise is refused, and so is one for a route without effects", () => {
  expect(problemOfRoutes({ [mail]: { promise: "twice" } })).toContain("expected one of exactly-once");
  expect(problemOfRoutes({ [mail]: { promise: "at-least-once", effect: false } })).toContain("without effects");
});
