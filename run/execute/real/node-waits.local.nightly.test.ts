// The kernel's own counters show a process that starves.
import { spawn } from "node:child_process";
import { expect, onTestFinished, test } from "vitest";
import { nodeNames } from "../../../cluster/index.js";
import type { OtherRecord } from "../../../history/index.js";
import { recordWaits } from "./node-waits.js";

test("of two nodes on one processor, the one with the lowest priority is seen to starve", async () => {
  const nodes = nodeNames(2);
  const children = ["0", "19"].map((nice) =>
    spawn("taskset", ["-c", "0", "nice", "-n", nice, "sh", "-c", "while :; do :; done"], { stdio: "ignore" }),
  );
  onTestFinished(() => children.forEach((child) => child.kill("SIGKILL")));
  const records: OtherRecord[] = [];
  const pidsOf = async (node: string) => [children[nodes.findIndex((one) => one === node)]?.pid ?? 0];
  const waits = recordWaits(nodes, pidsOf, (record) => records.push(record));
  onTestFinished(waits.stop);
  expect(waits.isClusterStarving()).toBe(false);

  await expect.poll(() => JSON.stringify(records), { timeout: 30_000 }).toContain('"node":"n2"');
  await expect.poll(waits.isClusterStarving, { timeout: 30_000 }).toBe(true);
});
