// Runs the models against real servers. Debian's NATS is too old for them, so these tests build a newer one with Go.
import { execFile } from "node:child_process";
import { chmodSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { beforeAll, expect, test } from "vitest";
import type { Verdict } from "../../../checker/index.js";
import { lenientPlan, minos, temporaryFolder } from "../../../test/testing/minos.js";

const version = "2.15.3";
const environment = { MINOS_SYSTEMS: "" };

beforeAll(async () => {
  environment.MINOS_SYSTEMS = mkdtempSync(join(tmpdir(), "minos-nats-"));
  // The nodes may run as another user.
  chmodSync(environment.MINOS_SYSTEMS, 0o755);

  const install = ["dist/cli/main.js", "systems", "nats", "--install", version];
  await promisify(execFile)(process.execPath, install, { env: { ...process.env, ...environment } });
  return () => rmSync(environment.MINOS_SYSTEMS, { recursive: true });
}, 900_000);

async function verdictOf(fields: object): Promise<Verdict> {
  const cwd = temporaryFolder();
  const plan = lenientPlan({ seed: 1, keys: 1, rate_per_s: 20, operation_timeout_ms: "5s", ...fields });

  await minos(["run", "--system", "nats", "--system-version", version, "--on", "local", ...plan], { cwd, environment });
  return JSON.parse(readFileSync(join(cwd, "results/latest/verdict.json"), "utf8")) as Verdict;
}

test("three servers without a fault agree with the models, and the verdict names the bugs that these avoid", async () => {
  const { checkers } = await verdictOf({ thresholds: "objects=6", nemesis: "none", time_limit_ms: "10s" });

  expect(checkers.find(({ checker }) => checker === "object models")).toMatchObject({
    valid: true,
    warnings: expect.arrayContaining([expect.stringContaining("stays away from a known bug")]),
  });
});

test("the loss of a message that should never expire is found after an orderly restart", async () => {
  // The audit after the first restart writes such a message, which is older than any `max_age` at the second.
  const restart = { kind: "terminate", target: { by: "all" }, for_ms: 100, glitch: true };
  const faults = [2_000, 25_000].map((atMs) => ({ ...restart, at_ms: atMs }));

  const { violations } = await verdictOf({
    nodes: 1,
    thresholds: "objects=1,known-bugs=1",
    on_violation: "continue",
    time_limit_ms: "30s",
    faults,
  });

  expect(violations.map(({ fingerprint }) => fingerprint)).toContain("wrong answer/object models/expiring.message-get");
});
