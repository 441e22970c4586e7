// Tests disk damage on real processes. A damaged or wiped node stays out, and the others serve.
import { test } from "vitest";
import { createLocalCluster } from "../../../cluster/local/index.js";
import { systemNamed } from "../../../plan/systems.js";
import { showDiskDamage, showRemoval, showTruncation } from "./testing/disk-cases.js";

test("a zeroed piece and a wiped disk are each refused permanently, and the others serve", async () => {
  await showDiskDamage(createLocalCluster, await systemNamed("store"));
});

test("a removed log is refused, and comes back", async () => {
  await showRemoval(createLocalCluster, await systemNamed("store"));
});

test("a truncated log is refused, and the others serve", async () => {
  await showTruncation(createLocalCluster, await systemNamed("store"));
});
