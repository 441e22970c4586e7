// By day, etcd is the only real system that is installed.
import { test } from "vitest";
import { expectValidRun } from "../testing/conformance.js";
import { describeInstalled } from "../testing/installed.js";
import { entry } from "./index.js";

await describeInstalled(entry, "etcd", () => {
  test("a run with the models of folders and leases is valid when a node dies and returns", () =>
    expectValidRun("etcd", "local", { thresholds: "objects=2" }));
});
