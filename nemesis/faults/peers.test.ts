import { expect, test } from "vitest";
import { nodeNames } from "../../cluster/index.js";
import { createRandom } from "../../common/index.js";
import type { NodeControl } from "./node-control.js";
import { peersOf, startUpToDateLast } from "./peers.js";
import type { ClusterView } from "./view.js";

test.each([
  [3, "start start elect start"],
  [4, "start start start start"],
  [5, "start start start elect start start"],
])("in a group of %i, the up-to-date nodes wait only for an election that can come", async (size, expected) => {
  const nodes = nodeNames(size);
  const view = { nodes, groups: [{ group: 0, members: nodes }], leaders: new Map() } as unknown as ClusterView;
  const targeted = nodes.slice(0, 1);
  const calls = [] as string[];
  const control = {
    startIfDown: async () => void calls.push("start"),
    waitForLeaderAmong: async () => void calls.push("elect"),
  } as unknown as NodeControl;
  await startUpToDateLast(control, targeted, peersOf(targeted, view, createRandom(1)));
  expect(calls.join(" ")).toBe(expected);
});
