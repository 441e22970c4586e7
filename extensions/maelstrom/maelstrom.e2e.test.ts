// Runs a real program on standard input and output. maelstrom.e2e.nightly.test.ts has the faults.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { mistaken } from "./testing/mistakes.js";
import {
  documentOf,
  isolateCleaning,
  minos,
  lenientPlan,
  processesWith,
  startMinos,
  temporaryFolder,
} from "../../test/testing/minos.js";

test("nodes that ask a service are valid", async () => {
  const plan = lenientPlan({ workload: "lin-kv", nodes: 2, time_limit_ms: "1s", operation_timeout_ms: "10s", seed: 1 });
  const args = ["run", "--program", `${mistaken("lin-kv")} fixed`, ...plan, "--json"];
  const ended = await minos(args, { cwd: temporaryFolder() });
  expect([ended.code, documentOf(ended)["valid"]], ended.err).toEqual([0, true]);
});

test("a node that fails during its boot is a violation", async () => {
  const cwd = temporaryFolder();
  writeFileSync(join(cwd, "node.js"), 'throw new Error("no config");');
  const ended = await minos(["maelstrom", "echo", "--program", "node.js", "--nodes", "1", "--json"], { cwd });
  expect([ended.code, documentOf(ended)["summary"]]).toEqual([1, expect.stringContaining("Error: no config")]);
});

test("minos clean ends the programs of a killed run", async () => {
  isolateCleaning();
  const cwd = temporaryFolder();
  const program = join(cwd, "stubborn.js");
  writeFileSync(program, `setInterval(() => 0, 1000);\n${readFileSync("examples/maelstrom/node.js", "utf8")}`);
  const started = startMinos(["maelstrom", "broadcast", "--program", "stubborn.js", "--nodes", "2"], { cwd });
  await started.errMatches(/nodes up/);
  started.child.kill("SIGKILL");
  await started.ended;
  await minos(["clean"], { cwd });
  expect(processesWith(program)).toEqual([]);
});
