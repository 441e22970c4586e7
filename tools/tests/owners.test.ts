import { expect, test } from "vitest";
import { ownerOf, selects } from "./owners.js";

test.each([
  ["extensions/weaker-models/causal/engine.test.ts", "extensions/weaker-models"],
  ["system/etcd/run.systems.test.ts", "system"],
  ["docker/compose/run.docker.test.ts", "docker/compose"],
  ["docker/composed.docker.test.ts", "base"],
  ["extensions/list.test.ts", "base"],
  ["test/system/a.test.ts", "base"],
])("%s belongs to %s", (file, owner) => {
  expect(ownerOf(file)).toBe(owner);
});

test("an owner selects its own files, and none that only has its name in the path", () => {
  const files = ["system/a.test.ts", "cluster/system/b.test.ts", "test/c.systems.test.ts"];

  expect(files.filter((file) => selects("system", file))).toEqual(files.slice(0, 1));
  expect(files.filter((file) => selects("base", file))).toEqual(files.slice(1));
});
