// What the tests of providers share.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { runnerEvents, type HistoryEvent, type ServiceCall, type ServiceTrouble } from "../../history/index.js";

/** A fault for a plan. It begins when the application has recovered from the one before it. */
export function faultOfService(how: ServiceTrouble, forMs: number) {
  return { kind: "outside-service", how, target: { by: "all" }, at_ms: 500, for_ms: forMs, glitch: true, paced: true };
}

export function callsOfLatestRun(folder: string): readonly ServiceCall[] {
  const lines = readFileSync(join(folder, "store/latest/history.jsonl"), "utf8").trim().split("\n");
  const events = lines.map((line) => JSON.parse(line) as HistoryEvent);
  return runnerEvents(events, "service-call").map(({ detail }) => detail);
}
