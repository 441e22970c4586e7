// Runs Minos on a Linux that poses as macOS. This shows what Minos asks for, not what a Mac answers.
import { readFileSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { expect, test } from "vitest";
import {
  documentOf,
  isolateCleaning,
  minos,
  lenientRequirements,
  lenientPlan,
  temporaryFolder,
} from "./testing/minos.js";

function likeMacos() {
  // Its start times have another unit, so the runs of other tests would look dead.
  isolateCleaning();
  const cwd = temporaryFolder();
  const folder = resolve("test/like-macos");
  const environment = {
    NODE_OPTIONS: `--require "${folder}/preload.cjs"`,
    PATH: `${folder}:${process.env["PATH"]}`,
    LIKE_MACOS_LOG: join(cwd, "calls.txt"),
  };
  return { cwd, environment };
}

test("a campaign with faults needs no /proc and no program of Linux, and never blocks on ps while nodes run", async () => {
  const options = likeMacos();
  const faults = [
    { kind: "kill", target: { by: "name", nodes: ["n2"] }, at_ms: 500, for_ms: 1_500, glitch: true },
    { kind: "pause", target: { by: "name", nodes: ["n3"] }, at_ms: 5_000, for_ms: 1_500, glitch: true },
  ];
  writeFileSync(join(options.cwd, "plan.json"), JSON.stringify({ faults, requirements: lenientRequirements }));
  const command =
    "campaign --nodes 3 --plan plan.json --keys 1 --rate 20 --time-limit 9s --operation-timeout 5s --seed 1 --json";
  const ended = await minos(command.split(" "), options);
  const document = documentOf(ended);
  expect(document, ended.err).toMatchObject({ valid: true });
  expect(readFileSync(document["history"] as string, "utf8").match(/"confirmed-off"/g)).toHaveLength(2);
  const calls = readFileSync(options.environment.LIKE_MACOS_LOG, "utf8").trimEnd().split("\n");
  expect(calls.filter((call) => !/^(?:starts|blocks on) (?:node|sh|ps|lsof|sysctl)$/.test(call))).toEqual([]);
  const whileNodesRun = calls.slice(calls.indexOf("starts sh"), calls.lastIndexOf("starts ps"));
  expect(new Set(whileNodesRun)).toEqual(new Set(["starts sh", "starts ps", "starts lsof"]));
});

test.each([
  ["--nemesis power-cut", "a power cut needs Linux"],
  ["--nemesis clock-jump", "only on Linux"],
])("%s is refused, because it needs Linux", async (flags, reason) => {
  const { code, err } = await minos(["run", ...flags.split(" ")], likeMacos());
  expect(err.replaceAll(/\s+/g, " ")).toContain(reason);
  expect(code).toBe(254);
});

test("a program is paused and killed, and both faults are confirmed without /proc", async () => {
  const options = likeMacos();
  const args = "--workload echo --nodes 2 --rate 20 --time-limit 5s --nemesis pause,kill --seed 1 --json".split(" ");
  const ended = await minos(
    ["run", ...lenientPlan(), "--program", resolve("examples/maelstrom/node.js"), ...args],
    options,
  );
  const document = documentOf(ended);
  expect(document, ended.err).toMatchObject({ valid: true });
  const history = readFileSync(document["history"] as string, "utf8").split("\n");
  const confirmed = history.filter((line) => line.includes('"confirmed-off"')).join();
  for (const kind of ["pause", "kill"]) expect(confirmed).toContain(`"${kind}"`);
  const calls = readFileSync(options.environment.LIKE_MACOS_LOG, "utf8").trimEnd().split("\n");
  expect(calls.filter((call) => !/^(?:starts|blocks on) (?:node|sh|ps|sysctl)$/.test(call))).toEqual([]);
});
