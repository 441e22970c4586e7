// The collector of snapshots reads logs that the test writes.
import { appendFileSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { logFile, nodeNames } from "../../../cluster/index.js";
import { temporaryFolder } from "../../../test/testing/minos.js";
import type { RunContext } from "../observer.js";
import { collectSnapshotCounts } from "./snapshot-counts.js";

test("the snapshots of the boot do not count", async () => {
  const directory = temporaryFolder();
  const folder = join(directory, "nodes", "n1");
  mkdirSync(folder, { recursive: true });
  const collector = collectSnapshotCounts({
    test: { plan: { thresholds: "snapshot-every=1" }, system: { snapshotLines: { taken: /took/g, received: /got/ } } },
    cluster: { nodes: nodeNames(2) },
    directory,
  } as unknown as RunContext);

  appendFileSync(join(folder, logFile), "took\ngot\n");
  void collector?.afterBoot?.(new AbortController().signal);
  appendFileSync(join(folder, logFile), "took\ntook\nother\ngot\n");

  expect(await collector?.afterTeardown?.()).toEqual({ snapshots: { taken: 2, sent: 1 } });
});
