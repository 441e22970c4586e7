// Assertions of end-to-end tests on the document that a run prints.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import { strengthOf } from "../../checker/index.js";
import { mutants } from "../../mutants/index.js";
import { documentOf, type Ended } from "./minos.js";
import { isNightly } from "./cases.js";

/**
 * The default plan. By day it has one group and a light load, because other tests run beside it.
 */
export const defaultCampaign: readonly string[] = [
  "campaign",
  "--json",
  ...(isNightly ? [] : ["--nodes", "3", "--time-limit", "15s", "--rate", "80"]),
];

export function expectValid(ended: Ended, atLeastFaults: number): void {
  const document = documentOf(ended);
  expect(document, ended.err).toMatchObject({ valid: true, violations: [], unknown: [], left_behind: [] });
  expect(ended.code).toBe(0);
  const faults = strengthOf(document).find(({ id }) => id === "confirmed_faults");
  expect(faults?.value ?? 0).toBeGreaterThanOrEqual(atLeastFaults);
}

/**
 * The first violation must have the planted bug's class. Each one of that class must name
 * operations.
 */
export function expectConvicted(ended: Ended, id: string): void {
  const document = documentOf(ended);
  expect(document["valid"], ended.err).toBe(false);
  expect(ended.code).toBe(1);
  const violations = document["violations"] as readonly {
    readonly class: string;
    readonly operations: readonly number[];
  }[];
  const own = mutants.get(id)?.classes ?? [];
  expect(own, JSON.stringify(violations)).toContain(violations[0]?.class);
  const convicting = violations.filter((violation) => own.includes(violation.class));
  for (const { operations } of convicting) expect(operations.length).toBeGreaterThan(0);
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
