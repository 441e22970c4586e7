// What a regression of an application requires of its clean trials: the same routes, and the same disturbed calls.
import { expect, test } from "vitest";
import { History, type HistoryEvent } from "../../history/index.js";
import { bitesIn } from "../../run/judge/bites.js";
import { looksOfRun } from "../../run/judge/looks.js";
import { serviceCalled, type ServiceCall } from "./effects/events.js";

const header = { type: "header", format: "minos-history", version: 2, keyed: true } as HistoryEvent;
const call = (route: string, more: Partial<ServiceCall> = {}): HistoryEvent => ({
  time: 1,
  ...serviceCalled.of({ caller: "n1", method: "POST", path: "/", ids: [1], route, result: "refused", ...more }),
});

function looksOf(...calls: readonly HistoryEvent[]): readonly string[] {
  const verdict = { checkers: [], violations: [], unknown: [], notTested: [], tested: [] };
  const record = { history: History.of([header, ...calls]), samples: [], decisions: [], completedChecks: [] };
  return looksOfRun({ verdict, record, systemChecker: undefined });
}

test("the application must still call each route that has effects", () => {
  const ofFailed = looksOf(call("POST /charges"), call("GET /charges", { result: "lookup" }));
  const ofValid = looksOf(call("POST /mails"));

  expect(ofFailed.filter((look) => !ofValid.includes(look))).toEqual(["call to POST /charges"]);
});

test("a fault of the outside service has bitten only at the routes whose calls it has disturbed", () => {
  const history = History.of([header, call("POST /holds", { trouble: "refuse" }), call("POST /charges")]);

  expect(bitesIn(history).map(({ name }) => name)).toEqual(["disturbed call POST /holds"]);
});
