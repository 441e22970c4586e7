// Tests minimal and failing system descriptions. The `minos init` scaffold stays valid under kills
// and pauses, with a moving leader and a start script. A `status()` that throws makes the run
// unknown. nemesis/executors/confirming.test.ts covers slow restarts in virtual time.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { documentOf, minos, lenientRequirements, processesWith, temporaryFolder } from "./testing/minos.js";

/** Creates the scaffold, replaces strings in its description, and returns its folder. */
async function scaffoldWith(changes: Readonly<Record<string, string>>): Promise<string> {
  const cwd = temporaryFolder();
  await minos(["init"], { cwd });
  const path = join(cwd, "system.mts");
  let text = readFileSync(path, "utf8");
  for (const [find, replace] of Object.entries(changes)) {
    expect(text).toContain(find);
    text = text.replace(find, replace);
  }
  writeFileSync(path, text);
  return cwd;
}

test("a leader that moves and a server behind a start script: faults reach the server, and the run is valid", async () => {
  const cwd = await scaffoldWith({
    "leader: home": "leader: ('n' + (1 + (Math.floor(Date.now() / 3_000) % 3))) as typeof home",
    'program: { kind: "node", directory: fileURLToPath(new URL("server", import.meta.url)), entry: "server.js" }':
      'program: { kind: "executable", path: fileURLToPath(new URL("start.sh", import.meta.url)) }',
    "bootTimeoutMs: 20_000": "bootTimeoutMs: 20_000, loadAfterReturnMs: 1_000",
  });
  const script = `#!/bin/sh\n"${process.execPath}" "${join(cwd, "server", "server.js")}" "$1" &\nwait\n`;
  writeFileSync(join(cwd, "start.sh"), script, { mode: 0o755 });
  const plan = {
    name: "behind",
    system: "./system.mts",
    nodes: 3,
    replication: 3,
    keys: 2,
    rate_per_s: 20,
    time_limit_ms: "9s",
    operation_timeout_ms: "500ms",
    faults: [
      { kind: "kill", target: { by: "name", nodes: ["n2"] }, at_ms: 1_000, for_ms: 1_500 },
      { kind: "pause", target: { by: "name", nodes: ["n3"] }, at_ms: 5_000, for_ms: 1_500 },
    ],
    requirements: lenientRequirements,
  };
  writeFileSync(join(cwd, "plan.json"), JSON.stringify(plan));
  const ended = await minos(["run", "--plan", "plan.json", "--allow-code", "--json"], { cwd });
  const document = documentOf(ended);
  expect(document, ended.err).toMatchObject({ valid: true });
  expect(ended.code).toBe(0);
  const events = readFileSync(document["history"] as string, "utf8");
  expect(events).toContain('"leader-change"');
  expect(events.split("\n").filter((line) => line.includes('"confirmed-off"'))).toHaveLength(2);
  expect(processesWith(join(cwd, "server"))).toEqual([]);
});

test("a status() that throws: unknown, with what was thrown, how often, and by which module", async () => {
  const cwd = await scaffoldWith({
    "const { home } =": 'throw new Error("field start is missing");\n  const { home } =',
    "bootTimeoutMs: 20_000": "bootTimeoutMs: 2_000",
  });
  const ended = await minos(["run", "--json"], { cwd });
  expect([ended.code, documentOf(ended)["valid"]]).toEqual([2, "unknown"]);
  expect(ended.err).toMatch(
    /system\.mts failed: n\d was not ready within 2 s: status\(\) threw `field start is missing` \(\d+ times\)/,
  );
});

test("statuses that show diverged replicas end a run of an hour at once, though clients see nothing", async () => {
  const cwd = await scaffoldWith({ "leader: home": "leader: home, decidedIndex: 1, logHash: String(port)" });
  const flags = ["--nodes", "3", "--nemesis", "none", "--rate", "20", "--time-limit", "1h"];
  const ended = await minos(["run", "--system", "./system.mts", ...flags], { cwd });
  expect(ended.code, ended.err).toBe(1);
  expect(ended.out).toContain("replica divergence");
});
