// What the tests of providers share.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { type HistoryEvent } from "../../history/index.js";
import { serviceCalled, type ServiceCall, type ServiceTrouble } from "../../extensions/applications/effects/events.js";

/** A fault for a plan. It begins when the application has recovered from the one before it. */
export function faultOfService(how: ServiceTrouble, forMs: number) {
  return { kind: "outside-service", how, target: { by: "all" }, at_ms: 500, for_ms: forMs, glitch: true, paced: true };
}

export function callsOfLatestRun(folder: string): readonly ServiceCall[] {
  const lines = readFileSync(join(folder, "results/latest/history.jsonl"), "utf8").trim().split("\n");
  const events = lines.map((line) => JSON.parse(line) as HistoryEvent);
  return serviceCalled.in(events).map(({ detail }) => detail);
}
