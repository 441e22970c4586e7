// Assertions of end-to-end tests on the document that a run prints.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import { strengthOf } from "../../checker/index.js";
import { expectedOf } from "../../system/store/mutants/testing/expected.js";
import { anyLag, documentOf, lenientPlan, type Ended } from "./minos.js";
import { isNightly } from "./cases.js";

/** At night the default plan, with its requirements except for lag. By day a short one, with one group and a light load. */
export function defaultCampaign(): readonly string[] {
  const faults = [
    {
      kind: "partition",
      shape: "isolate-one",
      mode: "drop",
      group: 0,
      scope: "group",
      at_ms: 200,
      for_ms: 600,
      glitch: true,
    },
    { kind: "kill", target: { by: "name", nodes: ["n2"] }, at_ms: 2_800, for_ms: 500, glitch: true },
  ];
  const short = { nodes: 3, keys: 1, rate_per_s: 40, time_limit_ms: "6s", operation_timeout_ms: "2s", faults };
  return ["campaign", "--json", ...lenientPlan(isNightly ? { requirements: anyLag } : short)];
}

/** The least number of faults that `defaultCampaign` confirms. */
export const defaultFaults = isNightly ? 4 : 2;

export function expectValid(ended: Ended, minFaults: number): void {
  const document = documentOf(ended);
  expect(document, ended.err).toMatchObject({ valid: true, violations: [], unknown: [], left_behind: [] });
  expect(ended.code).toBe(0);
  const faults = strengthOf(document).find(({ id }) => id === "confirmed_faults");
  expect(faults?.value ?? 0).toBeGreaterThanOrEqual(minFaults);
}

/**
 * The first violation must have the mutant's class. Each one of that class must name its evidence: operations, or else a
 * key that was written once, because the writes and reads of those keys are no operations of the workload.
 */
export function expectDetected(ended: Ended, id: string): void {
  const document = documentOf(ended);
  expect(document["valid"], ended.err).toBe(false);
  expect(ended.code).toBe(1);
  const violations = document["violations"] as readonly {
    readonly class: string;
    readonly checker: string;
    readonly message: string;
    readonly operations: readonly number[];
  }[];
  const own = expectedOf(id).classes;
  expect(own, JSON.stringify(violations)).toContain(violations[0]?.class);
  const detecting = violations.filter((violation) => own.includes(violation.class));
  for (const { checker, message, operations } of detecting) {
    if (checker === "written-once") expect(message).toMatch(/\bonce\d+/);
    else expect(operations.length).toBeGreaterThan(0);
  }
}

/** A scenario holds; the third one kills a node, whose death is in the record, by signal. */
export function expectScenario(ended: Ended, workload: string): void {
  const document = documentOf(ended);
  expect(document, ended.err).toMatchObject({ valid: true });
  if (workload !== "scenario-3") return;
  const events = readFileSync(join(String(document["directory"]), "history.jsonl"), "utf8")
    .trimEnd()
    .split("\n");
  const deaths = events
    .map((line) => JSON.parse(line) as Record<string, unknown>)
    .filter((event) => event["what"] === "exited");
  expect(deaths).toHaveLength(1);
  expect(deaths[0]).toMatchObject({ expected: true, detail: expect.objectContaining({ signal: "SIGKILL" }) });
}
