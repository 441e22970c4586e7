import { expect, test } from "vitest";
import type { Cluster, ClusterEvent } from "../cluster.js";
import { ExpectedExits } from "../expected-exits.js";
import { nodeNames, type NodeName } from "../names.js";
import { SystemMembers } from "./system-members.js";
import type { System } from "../system.js";

const nodes = nodeNames(3);
const [n1, n2, n3] = nodes as [NodeName, NodeName, NodeName];
const system = { membership: { removedNode: "stops", mayEndWith: /no peer/ } } as System;

function fresh() {
  const exits = new ExpectedExits();
  const members = new SystemMembers(system, { nodes, exits } as Cluster, new Map());
  return { members, judged: (event: ClusterEvent) => exits.judge(event)[0] };
}

test.each([
  ["member", false, "panic", "panic"],
  ["leaving", true, "panic", "notice"],
  ["removed", true, "notice", "notice"],
  ["joining", true, "panic", "notice"],
] as const)(
  "a %s node may exit: %s; its panic is a %s, and a line of mayEndWith a %s",
  (standing, expected, ...types) => {
    const { members, judged } = fresh();
    for (const step of ["removed", standing] as const) members.mark(n1, step);
    const exit = { type: "exited", code: 1, signal: null, expected: false, logTail: [] } as const;
    expect([n1, n2].map((node) => judged({ ...exit, node }))).toMatchObject([{ expected }, { expected: false }]);
    expect(["nil pointer", "no peer"].map((line) => judged({ type: "panic", node: n1, line })?.type)).toEqual(types);
  },
);

test("a node keeps the members that it has joined, so that a restart gets the same launch", () => {
  const { members } = fresh();
  for (const node of [n2, n3]) members.mark(node, "removed");
  for (const node of [n3, n2]) for (const standing of ["joining", "member"] as const) members.mark(node, standing);
  expect(nodes.map((node) => members.joinedOf(node))).toEqual([
    { times: 0, members: nodes },
    { times: 1, members: nodes },
    { times: 1, members: [n1, n3] },
  ]);
});

test.each(["leaving", "joining", "removed"] as const)(
  "only a removed node may end by a segmentation fault: %s",
  (standing) => {
    const { members, judged } = fresh();
    members.mark(n1, standing);
    const exit = { type: "exited", node: n1, code: null, signal: "SIGSEGV", expected: false, logTail: [] } as const;
    expect(judged(exit)).toMatchObject({ expected: standing === "removed" });
  },
);
