// Compares the result of a job with that of one machine.
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import { minos } from "../../../test/testing/minos.js";

/** Simulated runs give equal results on every machine. Some find the mutant. */
export const campaignOf = (healthy: string, mutated: string): string => `name: night
plan: { on: simulation, nodes: 3, time_limit_ms: 6s, rate_per_s: 50, keys: 2 }
matrix:
  - { nemesis: [gentle, partitions], seed: ${healthy} }
  - { nemesis: partitions, mutant: M14, seed: ${mutated} }
`;

export const filesIn = (store: string, name: RegExp): readonly string[] =>
  readdirSync(store, { recursive: true, encoding: "utf8" })
    .filter((path) => name.test(path) && !path.includes("latest"))
    .map((path) => join(store, path));

/** The summary of the only campaign "night" in the results folder, without what tells of times. */
export function pageIn(store: string): string {
  const [page = "", ...others] = filesIn(store, /^campaigns\/night\/[^/]+\/summary\.html$/);
  expect(others).toEqual([]);
  return readFileSync(page, "utf8")
    .replaceAll(/<h2>(Machines and times|Slowest)[^]*?(?=<h2>|<\/body>|$)/g, "")
    .replace(/(Tried: [^;<]*?) in [^;<]*;/, "$1;")
    .replaceAll(/\d{8}T\d{6}\.\d{3}Z(-\d+)?/g, "TIME");
}

/** The same page for the night.yaml in this folder, from one machine. */
export async function pageOfOneMachine(cwd: string): Promise<string> {
  expect((await minos(["campaign", "night.yaml", "--results", "alone"], { cwd })).code).toBe(1);
  const page = pageIn(join(cwd, "alone"));
  expect(page).toMatch(/gentle[^]*stale read/);
  return page;
}
