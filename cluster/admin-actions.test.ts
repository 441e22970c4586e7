// An admin action counts as done only with evidence, and a transfer only when its target says so.
import { expect, test } from "vitest";
import { nodeName, nodeNames, type NodeName } from "./names.js";
import { adminActionsOf, type AdminAction } from "./admin-actions.js";
import type { System } from "./system.js";

const n1 = nodeName("n1");
const n2 = nodeName("n2");
const nodes = nodeNames(3);
const never = new AbortController().signal;

function offering(one: AdminAction, leaderAt: (node: NodeName) => NodeName = () => n1, replication = 3) {
  const address = () => ({ host: "127.0.0.1", port: 1 });
  const status = async (node: NodeName) => ({
    node,
    ready: true,
    groups: [{ group: 0, members: nodes, leader: leaderAt(node) }],
  });
  const system = { name: "tiny", timing: { electionTimeoutMs: 1 }, adminActions: { one } } as unknown as System;
  return adminActionsOf({ nodes, clientAddress: address, adminAddress: address, status }, { system, replication });
}

const transfer: AdminAction = { on: "leader", needsPeers: true, perform: (site) => site.untilLeads(site.others) };

test("an admin action without evidence is not done", async () => {
  await expect(offering({ on: "any", perform: async () => null }).perform("one", n1, never)).rejects.toThrow(
    "no evidence",
  );
});

test("an action without effect is reported and not done, and one that fails is not reported", async () => {
  const results = [Promise.resolve({ missing_effect: "nothing has changed" })];
  const adminActions = offering({ on: "any", perform: () => results.pop() ?? Promise.reject(new Error("busy")) });
  const reported: unknown[] = [];
  adminActions.onMissingEffect((action) => reported.push(action));

  await expect(adminActions.perform("one", n2, never)).rejects.toThrow("but nothing has changed");
  await expect(adminActions.perform("one", n2, never)).rejects.toThrow("busy");

  expect(reported).toMatchObject([{ name: "one", node: "n2", seen: "nothing has changed" }]);
});

test("the signal ends an admin action that ignores it", async () => {
  const stop = new AbortController();
  const done = offering({ on: "any", perform: () => new Promise(() => undefined) }).perform("one", n1, stop.signal);
  stop.abort(new Error("enough"));
  await expect(done).rejects.toThrow("enough");
});

test("only the node that names itself confirms a transfer", async () => {
  const adminActions = offering(transfer, (node) => (node === n1 ? n1 : nodeName("n3")));
  expect(await adminActions.perform("one", n1, never)).toEqual({ leader: "n3" });
});

test("a leader that stays does not confirm a transfer from a follower", async () => {
  await expect(offering(transfer).perform("one", n2, never)).rejects.toThrow("n2 is not the leader");
});

test("a single node is offered no transfer", () => {
  expect(offering(transfer, undefined, 1).offered).toEqual([]);
});

test("the leader of another group on the same nodes does not confirm a transfer", async () => {
  const address = () => ({ host: "127.0.0.1", port: 1 });
  const n3 = nodeName("n3");
  const status = async (node: NodeName) => ({
    node,
    ready: true,
    groups: [
      { group: 1, members: nodes, leader: n2 },
      { group: 0, members: nodes, leader: node === n1 ? n1 : n3 },
    ],
  });
  const system = { name: "tiny", timing: { electionTimeoutMs: 1 }, adminActions: { transfer } } as unknown as System;
  const cluster = { nodes, clientAddress: address, adminAddress: address, status };

  const evidence = await adminActionsOf(cluster, { system, replication: 3 }).perform("transfer", n1, never);

  expect(evidence).toEqual({ leader: "n3" });
});
