import { describe, test } from "vitest";
import { systemNamed } from "../../plan/index.js";
import { describeCluster, describeConformance, expectValidRun } from "../testing/conformance.js";
import { describeInstalled } from "../testing/installed.js";
import { entry } from "./index.js";

await describeConformance(entry);

await describeInstalled(entry, "etcd with the client etcd3", () => {
  const settings = "client=etcd3";
  test("a run is valid when a node dies and returns", () => expectValidRun("etcd", "local", { settings }));
  describe("on a cluster", async () => describeCluster(await systemNamed("etcd", { settings })));
});
