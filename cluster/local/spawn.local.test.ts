import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { temporaryFolder } from "../../test/testing/minos.js";
import { nodeName, statFields } from "../index.js";
import { markOf } from "./marks.js";
import { spawnNode } from "./spawn.js";

test("a node leads a process group of its own, so the Ctrl-C of Minos' terminal does not reach it", async () => {
  const child = await spawnNode({
    node: nodeName("n1"),
    launch: { program: { kind: "executable", path: "sleep" }, args: ["600"], environment: {}, files: [] },
    mark: markOf(randomUUID().replaceAll("-", ""), 1),
    environment: {},
    directory: tmpdir(),
    logPath: "/dev/null",
    enter: [],
  });
  onTestFinished(() => void child.kill("SIGKILL"));
  const group = -(child.pid ?? expect.fail("no pid"));
  expect(() => process.kill(group, 0)).not.toThrow();
});

test("the relative folder of a program begins where Minos started, as on docker", async () => {
  const child = await spawnNode({
    node: nodeName("n1"),
    launch: {
      program: { kind: "node", directory: "examples/maelstrom", entry: "node.js" },
      args: [],
      environment: {},
      files: [],
    },
    mark: markOf(randomUUID().replaceAll("-", ""), 1),
    environment: {},
    directory: tmpdir(),
    logPath: "/dev/null",
    enter: [],
  });
  expect(await once(child, "exit")).toEqual([0, null]);
});

test.each([
  ["SCHED_BATCH if it should", true, process.env["PATH"] ?? "", "3"],
  ["the usual policy on a machine without chrt", true, "/nowhere", "0"],
  ["the usual policy otherwise", false, process.env["PATH"] ?? "", "0"],
])("a node runs under %s", async (_, isBatch, path, policy) => {
  const logPath = join(temporaryFolder(), "log.txt");
  const child = await spawnNode({
    node: nodeName("n1"),
    launch: {
      program: { kind: "executable", path: "/bin/cat" },
      args: ["/proc/self/stat"],
      environment: {},
      files: [],
    },
    mark: markOf(randomUUID().replaceAll("-", ""), 1),
    environment: { PATH: path },
    directory: tmpdir(),
    logPath,
    enter: [],
    isBatch,
  });
  await once(child, "exit");

  expect(statFields(readFileSync(logPath, "utf8"))(41)).toBe(policy);
});
