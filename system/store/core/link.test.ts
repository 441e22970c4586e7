// Shows which connection of a peer counts: the greatest by what its sender says, whatever the order
// of arrival, and never one of a stranger or of a wiped disk.
import { describe, expect, it } from "vitest";

import { nodeId } from "./interface.js";
import { ConnectionGate, isNewer, judgeHello } from "./link.js";
import type { Hello, HelloExpectation } from "./link.js";

const hello: Hello = {
  cluster: "c",
  configuration: "n1,n2,n3/3",
  node: nodeId(2),
  identity: "of n2",
  incarnation: 3,
  connection: 7,
};
const expected: HelloExpectation = {
  cluster: "c",
  configuration: "n1,n2,n3/3",
  self: nodeId(1),
  nodes: [nodeId(1), nodeId(2), nodeId(3)],
};

describe("a Hello", () => {
  it("is accepted when it is the first", () => {
    expect(judgeHello(hello, expected)).toEqual({ accepted: true });
  });

  it.each([
    [3, 6, true],
    [3, 7, false],
    [3, 8, false],
    [2, 99, true],
    [4, 1, false],
  ])("after (incarnation %i, connection %i) is accepted: %s", (incarnation, connection, accepted) => {
    const gate = new ConnectionGate<string>();
    gate.admit("first", { ...hello, incarnation, connection });
    expect(gate.admit("second", hello)).toBe(accepted);
    expect([gate.counts("first"), gate.counts("second")]).toEqual([!accepted, accepted]);
    expect(gate.close("first")).toBe(!accepted);
  });

  it.each([
    ["wrong-cluster", { cluster: "other" }],
    ["wrong-configuration", { configuration: "n1,n2/2" }],
    ["unknown-node", { node: nodeId(4) }],
    ["unknown-node", { node: nodeId(1) }],
  ] as const)("is refused for good as %s", (reason, change) => {
    expect(judgeHello({ ...hello, ...change }, expected)).toEqual({ accepted: false, reason, final: true });
  });

  it("of a wiped disk is accepted, though it counts its starts from 1 again", () => {
    const wiped = { ...hello, identity: "of a wiped disk", incarnation: 1, connection: 1 };
    const gate = new ConnectionGate<string>();
    expect([gate.admit("old disk", hello), gate.admit("wiped", wiped)]).toEqual([true, true]);
  });

  it("is refused after a newer one of its disk, even if one of another disk came in between", () => {
    const gate = new ConnectionGate<string>();
    gate.admit("newer", { ...hello, connection: hello.connection + 1 });
    gate.admit("other disk", { ...hello, identity: "of a wiped disk" });
    expect(gate.admit("older", hello)).toBe(false);
  });
});

describe("the rank of connections", () => {
  it("is a strict order: incarnation first, then connection", () => {
    const ranks = [1, 2, 3].flatMap((incarnation) =>
      [1, 2, 3].map((connection) => ({ ...hello, incarnation, connection })),
    );
    for (const [left, a] of ranks.entries())
      for (const [right, b] of ranks.entries()) expect(isNewer(a, b)).toBe(left > right);
  });
});
