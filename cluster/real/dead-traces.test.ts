// Runs the script that removes dead traces on folders that stand in for tracefs and sysfs.
import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { scriptText } from "../../common/index.js";

test.skipIf(process.platform !== "linux")("only Minos' traces of detached loop devices are removed", () => {
  const root = mkdtempSync(join(tmpdir(), "minos-traces-"));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const loop = (minor: number): number => (7 << 20) | minor;
  const dead = [`minos-flushes-${loop(1)}`, `minos-names-${loop(1)}`];
  const kept = [`minos-flushes-${loop(2)}`, `other-${loop(1)}`];
  for (const name of [...dead, ...kept]) mkdirSync(join(root, "instances", name), { recursive: true });
  mkdirSync(join(root, "7:2", "loop"), { recursive: true });

  const script = scriptText("cluster/scripts/remove-dead-traces.sh");
  const output = execFileSync("sh", ["-c", script, "sh", root, root], { encoding: "utf8" });

  expect(output.trim().split("\n")).toEqual(dead);
  expect(readdirSync(join(root, "instances")).toSorted()).toEqual(kept);
});
