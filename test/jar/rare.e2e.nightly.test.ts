// Shrinks failed runs of mistakes of Jar that need a certain state of the node, on real processes.
import { expect, test } from "vitest";
import { documentOf } from "../testing/minos.js";
import { projectWithFind, repeated } from "./rare.js";

const timeout = 1_200_000;

test("shrinking keeps the earlier fault that a bug needs", { timeout }, async () => {
  const { call, find } = await projectWithFind("stale-clean-mark", [
    "pause",
    "terminate",
    ...repeated(4, ["pause", "kill"]),
  ]);

  const shrunk = documentOf(await call("shrink", find, "--allow-code", "--budget", "5m", "--json"));

  expect(shrunk).toMatchObject({ faults: [{ fault: { kind: "terminate" } }, { fault: { kind: "kill" } }] });
});

test("a bug that shows only once in a cluster's life gets a fresh cluster for each trial", { timeout }, async () => {
  const { call, find } = await projectWithFind("first-restart", ["pause", "pause", "kill", "pause"]);

  const shrunk = documentOf(await call("shrink", find, "--allow-code", "--budget", "5m", "--json"));

  expect(shrunk).toMatchObject({ faults: [{ fault: { kind: "kill" } }], trials_per_cluster: 1 });
});
