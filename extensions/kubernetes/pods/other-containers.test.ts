// What the end of a sidecar or an operator means.
import { expect, test } from "vitest";
import { nodeName, type NodeName } from "../../../cluster/index.js";
import { exited, podNamed } from "../testing/pods.js";
import { OtherContainers } from "./other-containers.js";
import { statusesOf } from "./pod-facts.js";

const db = nodeName("db");
const panicOver = (why: string) => [`panic: ${why}`, "", "goroutine 1 [running]:", "main.main()", "\t/main.go:3 +0x1"];

function setUp(lines: readonly string[] = []) {
  const types: string[] = [];
  const others = new OtherContainers({ follow: async () => lines }, ({ type }) => types.push(type));
  others.isBooting = false;

  async function showExit(code: number, node: NodeName | null): Promise<void> {
    const pod = podNamed("db", { main: exited("first", code) });
    for (const status of statusesOf(pod)) await others.see(pod, status, node);
  }
  return { others, showExit, types };
}

test.each([
  ["a fatal signal in a sidecar is a crash", db, 139, [], ["panic"]],
  ["a mistake in a sidecar is a crash", db, 2, panicOver("runtime error: index out of range"), ["panic"]],
  ["a sidecar that gives up gets a warning", db, 2, panicOver("the database is starting"), ["process-failed"]],
  ["a pod that is no node only gets a warning", null, 139, [], ["error"]],
  ["the code 0 is no failure", db, 0, [], []],
])("%s", async (_, node, code, lines, expected) => {
  const { showExit, types } = setUp(lines);

  await showExit(code, node);
  await showExit(code, node);

  expect(types).toEqual(expected);
});

test("a kill by Minos is no failure", async () => {
  const { others, showExit, types } = setUp();

  others.expectEnd("first");
  await showExit(137, null);

  expect(types).toEqual([]);
});

test("a fatal signal in a sidecar counts during the boot too", async () => {
  const { others, showExit, types } = setUp();

  others.isBooting = true;
  await showExit(139, db);

  expect(types).toEqual(["panic"]);
});

test("an error code during the boot is ordinary, and is not reported later", async () => {
  const { others, showExit, types } = setUp();

  others.isBooting = true;
  await showExit(1, db);
  others.isBooting = false;
  await showExit(1, db);

  expect(types).toEqual([]);
});
