// Handles a run whose system had not settled when the final reads began. A missing write may then
// still exist: on the disk of a node that is down, or in an unconfirmed log.
import type { HistoryEvent } from "../../history/index.js";
import { fieldOf, listOf } from "../common/values.js";
import { resultOf, type CheckerResult, type UnknownReason } from "../common/verdict.js";

/** Why the system had not settled, or null if the run saw no such problem. */
export function notSettled(events: readonly HistoryEvent[]): UnknownReason | null {
  const event = events.find((one) => one.type === "runner" && one.what === "not-settled");
  if (event?.type !== "runner") return null;
  const listed = (name: string): readonly string[] => listOf(fieldOf(event.detail, name)).map(String);
  const missing = [
    ...listed("nodes").map((node) => `${node} answered nothing`),
    ...listed("groups").map((group) => `group ${group} accepted no write`),
  ];
  const forMs = JSON.stringify(fieldOf(event.detail, "waited_ms") ?? null);
  return {
    code: "not-settled",
    sentence: `the system had not settled ${forMs} ms after its last fault was over: ${missing.join(", ")}`,
  };
}

/** Turns writes missing from the log into unknowns, for a system that has not settled. */
export function withoutLosses(checker: CheckerResult): CheckerResult {
  const lost = checker.violations.filter((violation) => violation.class === "lost write");
  if (lost.length === 0) return checker;
  const unknown = lost.map(({ sentence }) => ({
    code: "not-settled" as const,
    sentence: `not seen again, but the system had not settled: ${sentence}`,
  }));
  const violations = checker.violations.filter((violation) => !lost.includes(violation));
  return resultOf(checker.checker, violations, checker.details, [...checker.unknown, ...unknown]);
}
