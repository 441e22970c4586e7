// Tests that the `minos init` scaffold runs with the printed command, and type-checks.
// cli/init.test.ts covers the files that it writes.
import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { expect, test } from "vitest";
import { describeWithDocker } from "../docker/testing/require-docker.js";
import { documentOf, minos, lenientRequirements, temporaryFolder } from "./testing/minos.js";
import { npmEnvironment } from "./testing/environment.js";

// Few operations and long timeouts, so that the test does not depend on the machine's speed.
const run =
  "run --plan plan.yaml --nemesis none --keys 1 --rate 20 --time-limit 5s --operation-timeout 5s --seed 1 --json";

/** This plan names no system, so it adds to the scaffold's minos.yaml. */
function makeLenient(folder: string): void {
  writeFileSync(join(folder, "plan.yaml"), `requirements: ${JSON.stringify(lenientRequirements)}\n`);
}

test("the scaffold in an empty folder is valid when run by the printed steps, and type-checks", async () => {
  const cwd = temporaryFolder();
  const written = documentOf(await minos(["init", "my system", "--json"], { cwd }));
  const folder = join(cwd, "my system");
  makeLenient(folder);
  // Word for word, with options that make the run short.
  const line = `${(written["next"] as readonly string[]).join(" && ")} ${run.replace("run ", "")}`;
  const printed = execFileSync("sh", ["-c", line], {
    cwd,
    env: npmEnvironment,
    encoding: "utf8",
    stdio: ["ignore", "pipe", "pipe"],
  });
  expect(JSON.parse(printed.slice(printed.indexOf("{")))).toMatchObject({ valid: true });
  const compiler = resolve("node_modules/typescript/bin/tsc");
  expect(execFileSync(process.execPath, [compiler, "--checkers", "1"], { cwd: folder, encoding: "utf8" })).toBe("");
});

test("the scaffold's workload runs by name and from a plan, and an unknown name is refused", async () => {
  const cwd = temporaryFolder();
  await minos(["init"], { cwd });
  makeLenient(cwd);
  const ended = await minos([...run.split(" "), "--workload", "hand-over"], { cwd });
  expect(documentOf(ended), ended.err).toMatchObject({ valid: true });
  const matrix = { workload: ["hand-over", "register"], nemesis: ["none"], seed: 1 };
  const plan = { system: "./system.mts", nodes: 3, replication: 3, time_limit_ms: "5s" };
  writeFileSync(join(cwd, "c.json"), JSON.stringify({ name: "c", plan, matrix }));
  const planned = await minos(["campaign", "c.json", "--dry-run"], { cwd });
  expect([planned.code, planned.out]).toEqual([0, expect.stringContaining("hand-over")]);
  const unknown = await minos([...run.split(" "), "--workload", "hand-under"], { cwd });
  expect([unknown.code, unknown.err]).toEqual([254, expect.stringContaining('unknown workload "hand-under"')]);
});

await describeWithDocker("docker", () => {
  test("the scaffold is valid in containers", async () => {
    const cwd = temporaryFolder();
    await minos(["init"], { cwd });
    makeLenient(cwd);
    const ended = await minos([...run.split(" "), "--on", "docker"], { cwd });
    expect(documentOf(ended), ended.err).toMatchObject({ valid: true });
  });
});
