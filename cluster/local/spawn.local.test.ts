import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { tmpdir } from "node:os";
import { expect, onTestFinished, test } from "vitest";
import { nodeName } from "../index.js";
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
