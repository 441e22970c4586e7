import { expect, test } from "vitest";
import type { Cluster } from "../cluster.js";
import { nodeNames, type NodeName } from "../names.js";
import { SystemMembers } from "./system-members.js";
import type { System } from "../system.js";

const nodes = nodeNames(3);
const [n1, n2, n3] = nodes as [NodeName, NodeName, NodeName];
const system = { membership: { removedNode: "stops", mayEndWith: /no peer/ } } as System;
const fresh = () => new SystemMembers(system, { nodes } as Cluster, new Map());

test.each([
  ["member", false, "panic", "panic"],
  ["leaving", true, "panic", "notice"],
  ["removed", true, "notice", "notice"],
  ["joining", true, "panic", "notice"],
] as const)(
  "a %s node may exit: %s; its panic is a %s, and a line of mayEndWith a %s",
  (standing, expected, ...types) => {
    const members = fresh();
    members.mark(n1, standing);
    const exit = { type: "exited", code: 1, signal: null, expected: false, logTail: [] } as const;
    expect([n1, n2].map((node) => members.excuse({ ...exit, node }))).toMatchObject([
      { expected },
      { expected: false },
    ]);
    expect(["nil pointer", "no peer"].map((line) => members.excuse({ type: "panic", node: n1, line }).type)).toEqual(
      types,
    );
  },
);

test("a node keeps the members that it has joined, so that a restart gets the same launch", () => {
  const members = fresh();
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
    const members = fresh();
    members.mark(n1, standing);
    const exit = { type: "exited", node: n1, code: null, signal: "SIGSEGV", expected: false, logTail: [] } as const;
    expect(members.excuse(exit)).toMatchObject({ expected: standing === "removed" });
  },
);
