// Plans of changes keep a group alive, and only statuses of a later epoch confirm a change.
import { expect, test } from "vitest";
import { nodeNames, type NodeName, type NodeStatus } from "../../cluster/index.js";
import { MemberChanges, seeChange } from "../member-changes.js";
import { whyNotHarmed } from "../planning.js";
import type { Changing, ClusterView } from "../view.js";
import { planMembers } from "./members.js";

const nodes = nodeNames(4);
const [n1, n2, n3, n4] = nodes as [NodeName, NodeName, NodeName, NodeName];

function viewOf(more: Partial<ClusterView> = {}): ClusterView {
  return {
    nodes,
    groups: [{ group: 0, members: [n1, n2, n3], spares: [n4] }],
    leaders: new Map(),
    processes: new Map(nodes.map((node) => [node, "running"])),
    busyLinks: new Set(),
    ...more,
  };
}

const under = (node: NodeName, how: Changing["how"]) => ({ changing: new Map([[node, { how, group: 0 }]]) });

test.each([
  ["remove", n1, under(n2, "remove"), "fewer than 2 members"],
  ["remove", n1, under(n1, "replace"), "another change is under way"],
  ["remove", n1, { lost: new Set([n2]) }, "not a minority"],
  ["replace", n1, { lost: new Set([n1]) }, "its disk was damaged"],
  ["remove", n4, {}, "not lasting members"],
  ["add", n1, {}, "not spares"],
] as const)("to %s %s is void if the group cannot afford it (%#)", (how, node, more, reason) => {
  expect(planMembers(how, [node], viewOf(more))).toMatchObject({
    type: "void",
    reason: expect.stringContaining(reason),
  });
});

test("one node may leave while a spare joins", () => {
  expect(planMembers("replace", [n1], viewOf(under(n4, "add")))).toMatchObject({ type: "planned", targets: [n1] });
});

test("a disk is not damaged while that may cost a changing group its majority", () => {
  expect(whyNotHarmed([n1], viewOf())).toBeNull();
  expect(whyNotHarmed([n1], viewOf(under(n2, "remove")))).toContain("not a minority");
  expect(whyNotHarmed([n4], viewOf(under(n4, "add")))).toContain("joins or leaves");
});

const says = (node: NodeName, epoch: number, members: readonly NodeName[]): NodeStatus => ({
  node,
  ready: true,
  groups: [{ group: 0, epoch, members }],
});

test("a change is confirmed only by a majority of a later epoch, with the added node among it", () => {
  const grown = (reporters: readonly NodeName[], afterEpoch = 0): boolean => {
    const statuses = nodes.map((node) =>
      reporters.includes(node) ? says(node, 1, nodes) : says(node, 0, [n1, n2, n3]),
    );
    return seeChange({ how: "add", node: n4 }, 0, statuses, afterEpoch).confirmed;
  };
  expect(grown([n1, n2, n4])).toBe(true);
  expect([grown([]), grown([n1, n4]), grown([n1, n2, n3]), grown(nodes, 1)]).toEqual([false, false, false, false]);
});

test("a disk is wiped only after its removal was acknowledged, even if the fault is over by then", async () => {
  const done: string[] = [];
  let [isCut, members] = [true, [n1, n2, n3]];
  const changes = new MemberChanges({
    statuses: async () => [n1, n2, n3].map((node) => says(node, 1, members)),
    ask: async ({ how }) => {
      // The change takes effect, but its answer is lost.
      members = how === "add" ? [n1, n2, n3] : [n1, n2];
      if (!isCut) done.push(how);
      return { outcome: isCut ? "info" : "ok", output: null, error: null, attempts: 1, systemIndex: null };
    },
    renew: async () => void done.push("wipe"),
    wait: async () => undefined,
  });
  const begun = await changes.begin({ how: "replace", group: 0, nodes: [n3] }, () => true);
  expect([begun.confirmed, done, [...changes.changing.keys()]]).toEqual([false, [], [n3]]);
  isCut = false;
  const ended = await changes.end([n3], () => true);
  expect([ended.confirmed, done, changes.changing.size]).toEqual([true, ["remove", "wipe", "add"], 0]);
});
