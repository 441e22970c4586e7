// Plans of changes keep a group alive, and only the members' own lists confirm a change.
import { expect, test } from "vitest";
import { nodeNames, type NodeName, type Members, type RemovedNode } from "../../cluster/index.js";
import { createRandom } from "../../common/index.js";
import { MemberChanges, observeChange } from "./member-changes.js";
import { whyDisksMustBeSpared, withClaims } from "./planning.js";
import { limitsOf, problemsOf } from "../testing/schedule-limits.js";
import type { Changing, ClusterView } from "./view.js";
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

const random = createRandom(1, "members");
const under = (node: NodeName, how: Changing["how"]) => ({ changing: new Map([[node, { how, group: 0 }]]) });

test.each([
  ["remove", n1, under(n2, "remove"), "fewer than 2 members"],
  ["remove", n1, under(n1, "replace"), "another change is under way"],
  ["remove", n1, { lost: new Set([n2]) }, "not a minority"],
  ["replace", n1, { lost: new Set([n1]) }, "its disk was damaged"],
  ["remove", n4, {}, "not lasting members"],
  ["add", n1, {}, "not spares"],
] as const)("to %s %s is skipped if the group cannot afford it (%#)", (how, node, more, reason) => {
  expect(planMembers({ how }, [node], viewOf(more), random)).toMatchObject({
    type: "void",
    reason: expect.stringContaining(reason),
  });
});

test("a change amid a partition waits while the statuses still list only the member that a shrink has left", () => {
  const view = viewOf({ groups: [{ group: 0, members: [n2], spares: [n4] }] });
  const planned = planMembers({ how: "add", amid: "partition" }, [n4], view, random);
  expect(planned).toMatchObject({ type: "void", transient: true });
});

test("one node may leave while a spare joins", () => {
  expect(planMembers({ how: "replace" }, [n1], viewOf(under(n4, "add")), random)).toMatchObject({
    type: "planned",
    targets: [n1],
  });
});

test("a disk is not damaged while that may cost a changing group its majority", () => {
  expect(whyDisksMustBeSpared([n1], viewOf())).toBeNull();
  expect(whyDisksMustBeSpared([n1], viewOf(under(n2, "remove")))).toContain("not a minority");
  expect(whyDisksMustBeSpared([n4], viewOf(under(n4, "add")))).toContain("joins or leaves");
});

test.each([true, false])("only a majority with the added node confirms a change (with epochs: %s)", (hasEpochs) => {
  const grown = (...reporters: readonly NodeName[]): boolean => {
    const reports = nodes.map((node) => ({
      node,
      epoch: hasEpochs ? Number(reporters.includes(node)) : undefined,
      members: reporters.includes(node) ? nodes : [n1, n2, n3],
    }));
    return observeChange({ how: "add", node: n4 }, reports).confirmed;
  };
  expect([grown(n1, n2, n4), grown(), grown(n1, n4), grown(n1, n2, n3)]).toEqual([true, false, false, false]);
});

test("a list of an old epoch confirms no removal", () => {
  const reports = [
    { node: n1, epoch: 1, members: [n1] },
    { node: n2, epoch: 2, members: [n1, n2] },
  ];
  expect(observeChange({ how: "remove", node: n2 }, reports).confirmed).toBe(false);
});

/** Three members without epochs, whose statuses never show a change. */
function groupOf(removedNode: RemovedNode) {
  const world = { done: [] as string[], answer: "true" as "true" | "lost" | "false", members: new Set([n1, n2, n3]) };
  const note = (what: string) => async (node: NodeName) => void world.done.push(`${what} ${node}`);
  const members: Members = {
    removedNode,
    async change({ how, node }) {
      if (world.answer !== "false") world.members[how === "add" ? "add" : "delete"](node);
      if (world.answer === "lost") throw new Error("timeout");
      await note(how)(node);
    },
    list: async () => [...world.members],
    mark() {},
  };
  const changes = new MemberChanges({
    statuses: async () =>
      [n1, n2, n3].map((node) => ({ node, ready: true, groups: [{ group: 0, members: [n1, n2, n3] }] })),
    members: () => members,
    stop: note("stop"),
    wipe: note("wipe"),
    start: note("start"),
    wait: async () => undefined,
  });
  return { world, changes };
}

test("a disk is wiped only after its removal was acknowledged, even if the fault is over by then", async () => {
  const { world, changes } = groupOf("serves");
  world.answer = "lost";
  const begun = await changes.begin({ how: "replace", group: 0, nodes: [n3] }, () => true);
  expect([begun.confirmed, world.done, [...changes.changing.keys()]]).toEqual([false, [], [n3]]);
  world.answer = "true";
  const ended = await changes.end([n3], () => true);
  expect([ended.confirmed, changes.changing.size]).toEqual([true, 0]);
  expect(world.done.join()).toBe("remove n3,stop n3,wipe n3,start n3,add n3");
});

test("after a removal that is acknowledged and not made, no node is stopped and no other is removed", async () => {
  const { world, changes } = groupOf("loses-disk");
  world.answer = "false";
  const begun = await changes.begin({ how: "remove", group: 0, nodes: [n2, n3] }, () => true);
  expect([begun.confirmed, world.done]).toEqual([false, ["remove n2"]]);
});

test.each([
  ["stops", "stop n2,add n2,stop n3,add n3"],
  ["loses-disk", "stop n2,wipe n2,add n2,stop n3,wipe n3,add n3"],
] as const)("if a removed node %s, the nodes leave and return one at a time", async (removedNode, back) => {
  const { world, changes } = groupOf(removedNode);
  await changes.begin({ how: "remove", group: 0, nodes: [n2, n3] }, () => false);
  expect(world.done.splice(0).join()).toBe("remove n2,stop n2,remove n3,stop n3");
  await changes.end([n2, n3], () => false);
  expect(world.done.join()).toBe(back);
});

test("a removal that is only planned already protects the disks of the other members", () => {
  const planned = planMembers({ how: "remove" }, [n1], viewOf(), random);
  const view = withClaims(viewOf(), planned.type === "planned" ? [planned.action] : []);
  expect(whyDisksMustBeSpared([n2], view)).toContain("not a minority");
});

test("a removal from two members is refused, and so is the length of a nested fault without such a fault", () => {
  const fault = { kind: "member-remove", target: { by: "leader", group: 0 }, at_ms: 0, for_ms: 2_000 } as const;
  expect(problemsOf([fault], limitsOf(2, 2)).join()).toContain("three nodes");
  expect(problemsOf([{ ...fault, amid_ms: 500 }], limitsOf()).join()).toContain("amid: kill");
});

test.for([
  ["a leader to which nobody forwards is asked for its own removal, after the others", n1, [n2, n3, n1]],
  ["a node is not asked for its own removal if another one makes it", n3, [n2, n3]],
] as const)("%s", async ([, leader, expectedNodes]) => {
  const asked = new Set<NodeName>();
  let listed = [n1, n2, n3];
  const members: Members = {
    removedNode: "stops",
    async change({ node }, through) {
      asked.add(through);
      if (through !== leader) throw new Error("not the leader");
      listed = listed.filter((member) => member !== node);
    },
    list: async () => listed,
    mark() {},
  };
  const nothing = async (): Promise<void> => undefined;
  const statuses = async () =>
    [n1, n2, n3].map((node) => ({ node, ready: true, groups: [{ group: 0, members: listed }] }));
  const changes = new MemberChanges({
    statuses,
    members: () => members,
    stop: nothing,
    wipe: nothing,
    start: nothing,
    wait: nothing,
  });
  let failures = 0;

  const { confirmed } = await changes.begin({ how: "remove", group: 0, nodes: [n1] }, () => ++failures > 10);

  expect([confirmed, [...asked]]).toEqual([true, expectedNodes]);
});
