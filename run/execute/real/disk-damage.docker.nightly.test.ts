// Tests disk damage on containers. A damaged or wiped node stays out, and the others serve.
import { test } from "vitest";
import { createDockerCluster } from "../../../docker/index.js";
import { describeWithDocker } from "../../../docker/testing/require-docker.js";
import { systemNamed } from "../../../plan/systems.js";
import { showDiskDamage, showRemoval, showTruncation } from "./testing/disk-cases.js";

await describeWithDocker("damage to disks in containers", () => {
  test("a zeroed piece and a wiped disk are each refused permanently, and the others serve", async () => {
    await showDiskDamage(createDockerCluster, await systemNamed("store"));
  });

  test("a removed log is refused, and comes back", async () => {
    await showRemoval(createDockerCluster, await systemNamed("store"));
  });

  test("a truncated log is refused, and the others serve", async () => {
    await showTruncation(createDockerCluster, await systemNamed("store"));
  });
});
