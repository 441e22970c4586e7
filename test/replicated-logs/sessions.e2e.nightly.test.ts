// Real runs of the store in this folder, with the default faults. README.md says what each variant keeps.
import { resolve } from "node:path";
import { expect, test } from "vitest";
import type { Verdict } from "../../checker/index.js";
import { documentOf, lenientPlan, minos, temporaryFolder } from "../testing/minos.js";

const system = ["--system", resolve("test/replicated-logs/system.mjs")];
const command = ["--client", `${process.execPath} ${resolve("test/replicated-logs/client.mjs")}`];

interface RunResult extends Pick<Verdict, "valid" | "summary" | "violations"> {
  readonly not_tested: Verdict["notTested"];
}

async function run(settings: string, consistency: string, more: readonly string[] = []) {
  const options = ["--set", settings, "--consistency", consistency, "--time-limit", "30s", "--seed", "1", ...more];
  const ended = await minos(["run", "--json", ...system, ...options], { cwd: temporaryFolder() });
  const result = documentOf(ended) as unknown as RunResult;
  return { ...result, notTested: result.not_tested?.map(({ id }) => id) };
}

/** A valid run lasts until its time limit, so it is smaller than one that must find a violation. */
const small = () => ["--nodes", "3", "--time-limit", "12s", ...lenientPlan()];

test("a store that replicates each key by itself is valid per key", async () => {
  const { valid, summary } = await run("logs=per-key", "sequential-per-key", small());

  expect(valid, summary).toBe(true);
});

test.each([
  ["its own client", []],
  ["a client command", command],
])("a store with one log is causal while the sessions of %s move", async (_, client) => {
  const { valid, summary, notTested } = await run("logs=one", "causal", [...client, ...small()]);

  expect(valid, summary).toBe(true);
  expect(notTested).not.toContain("moving-sessions");
});

test("without tokens that store is causal too, although its nodes serve older values after a restart", async () => {
  const { valid, summary, notTested } = await run("logs=one,token=none", "causal", ["--nemesis", "kill", ...small()]);

  expect(valid, summary).toBe(true);
  expect(notTested).toContain("moving-sessions");
});

test.each([
  ["its own client", []],
  ["a client command", command],
])("a store that ignores the tokens of %s is caught when a session moves", async (_, client) => {
  const { violations, summary } = await run("logs=one,token=ignored", "causal", [...client, "--nemesis", "none"]);

  expect(violations[0]?.message, summary).toMatch(/the session of process \d+ had moved from n\d to n\d/);
});
