// A majority of fresh statuses decides who leads.
import { expect, test } from "vitest";
import { nodeNames, type NodeName, type NodeStatus } from "../../cluster/index.js";
import { ClusterView } from "./cluster-view.js";

const [n1, n2, n3] = nodeNames(3) as [NodeName, NodeName, NodeName];

function status(node: NodeName, leader: NodeName | null): NodeStatus {
  const group = {
    group: 0,
    members: [n1, n2, n3],
    leader,
    ballot: "1.0.n1",
    phase: "accept",
    decidedIndex: 0,
    logHash: "0",
  };
  return { node, ready: true, incarnation: 1, groups: [group], suspected: [] };
}

test("a leader needs a majority, not only its own claim", () => {
  const view = new ClusterView();
  view.update(n1, status(n1, n1), 0);
  expect(view.leaderOf(0, 0)).toBeNull();
  view.update(n2, status(n2, n1), 10);
  expect(view.leaderOf(0, 10)).toBe(n1);
  expect(view.groups).toEqual([{ group: 0, members: [n1, n2, n3] }]);
});

test("a system that reports no leaders has none to wait for", () => {
  const view = new ClusterView();
  view.update(n1, { node: n1, ready: true, groups: [{ group: 0, members: [n1, n2, n3] }] }, 0);
  expect(view.reportsLeaders(0)).toBe(false);
  view.update(n2, status(n2, null), 0);
  expect(view.reportsLeaders(0)).toBe(true);
});

test("a stale or missing answer counts for nothing", () => {
  const view = new ClusterView();
  view.update(n1, status(n1, n1), 0);
  view.update(n2, status(n2, n1), 0);
  expect(view.leaderOf(0, 1001)).toBeNull();
  view.update(n2, null, 500);
  expect(view.leaderOf(0, 500)).toBeNull();
});

test("the members are those of the greatest epoch, and only they vote", () => {
  const view = new ClusterView();
  const says = (node: NodeName, epoch: number, members: readonly NodeName[], leader: NodeName | null): void =>
    view.update(node, { node, ready: true, groups: [{ group: 0, epoch, members, leader }] }, 0);
  for (const node of [n1, n2, n3]) says(node, 0, [n1, n2], node === n3 ? null : n1);
  says(n2, 2, [n2, n3], n2);
  says(n1, 1, [n1, n2, n3], n2);
  expect(view.groups).toEqual([{ group: 0, members: [n2, n3], spares: [n3] }]);
  expect(view.leaderOf(0, 0)).toBeNull();
  says(n3, 2, [n2, n3], n2);
  expect(view.leaderOf(0, 0)).toBe(n2);
});
