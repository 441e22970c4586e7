// Tests client faults on real processes: crashes in mid-request, duplicate requests and retry
// storms. A fault is confirmed only if the load's records show it.
import { test } from "vitest";
import { createLocalCluster } from "../../../cluster/local/index.js";
import { systemNamed } from "../../../plan/systems.js";
import { showClientFaults, showUnfaithfulClients } from "./testing/client-cases.js";

test("each fault of clients is confirmed on and off, and the store answers as if each request had come once", async () => {
  await showClientFaults(createLocalCluster, await systemNamed("store"));
});

test("a fault of clients that was not carried out is not confirmed", async () => {
  await showUnfaithfulClients(createLocalCluster, await systemNamed("store"));
});
