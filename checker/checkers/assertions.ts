// Judges the assertions in a system's own code. cluster/real/assertion-file.ts has read them into the history.
import { nodeEvents, type HistoryEvent, type NodeDetails } from "../../history/index.js";
import type { Checker } from "../common/checker.js";
import { sequencesOf } from "../common/packed-run.js";
import { firstOfEach } from "../common/values.js";
import { resultOf, systemViolation, withWarnings, type NotTested } from "../common/verdict.js";
import { seconds } from "../explain/moments.js";

/** The first event of each assertion that has one of these states, or any. Those with one id are one, over all nodes. */
export function assertionsIn(events: readonly HistoryEvent[], ...states: readonly NodeDetails["assertion"]["state"][]) {
  const found = nodeEvents(events, "assertion")
    .filter(({ detail }) => states.length === 0 || states.includes(detail.state))
    .map((event) => ({ ...event, id: event.detail.id, line: event.detail.line }));
  return firstOfEach(found, ({ id }) => id);
}

/** The ids of the assertions that have held or failed. */
export const reachedAssertions = (events: readonly HistoryEvent[]): readonly string[] =>
  assertionsIn(events, "reached", "failed", "excused").map(({ id }) => id);

/** A `Sometimes` or a `Reachable` is meant for hours of search, so an unmet one makes no run unknown. */
export function unmetAssertions(events: readonly HistoryEvent[]): readonly NotTested[] {
  const reached = new Set(reachedAssertions(events));
  const topic = "unmet assertions";
  const unmet = assertionsIn(events, "unmet").filter(({ id }) => !reached.has(id));
  return unmet.map(({ id }) => ({ id: `assertion ${id}`, topic, message: `The assertion "${id}" was never met.` }));
}

const check: Checker["check"] = (run) => {
  const { others: events } = sequencesOf(run);
  const violations = assertionsIn(events, "failed").map(({ node, id, line, time }) => {
    const on = run.faults.filter((one) => (one.requested ?? Infinity) <= time && time <= (one.confirmedOff ?? time));
    const faults = on.map(({ fault, kind }) => `fault ${fault} (${kind})`).join(" and ") || "no fault";
    const message = `At ${seconds(time)}, during ${faults}, node ${node} failed the assertion ${line}.`;
    return systemViolation("assertion", "assertions", id, time, message);
  });
  const excused = assertionsIn(events, "excused").map(({ node, line }) => `${node} had a reason to fail ${line}`);
  const message = `Assertions: ${reachedAssertions(events).length} reached, ${violations.length} failed.`;
  return withWarnings({ ...resultOf("assertions", violations), message }, excused);
};

export const assertionChecker: Checker = { name: "assertions", check, checkPrefix: check };
