// What a client command adds to `deep`: admin actions, and the leader of a system with tiers.
import { expect, test } from "vitest";
import { inVirtualTime } from "../../../test/testing/clock.js";
import { adminActionsOf, nodeName, nodeNames, type ClientSite } from "../../index.js";
import { describeClient } from "./describe.js";
import type { Pool } from "./pool.js";
import { Statuses } from "./status.js";
import { systemOfClient } from "./system.js";
import { clientsOf, described, scripted } from "./testing/scripted.js";

const never = new AbortController().signal;
const address = () => ({ host: "", port: 0 });

test("a client offers admin actions, and a process of the target node gives the evidence", async () => {
  const offered = { compact: {}, idle: {}, move: { on: "leader" }, vacuum: { nodes: ["absent"] } };
  const { start } = scripted(() => ({ ok: { admin_actions: offered } }));
  const client = await inVirtualTime(describeClient("client", { start }));
  const { clients, setUp } = clientsOf(
    ({ input }, { seen }) => (input === "compact" ? { ok: seen[0]?.["node"] } : undefined),
    client,
  );
  await setUp();
  const cluster = {
    nodes: nodeNames(2),
    clients,
    clientAddress: address,
    adminAddress: address,
    status: () => expect.fail(),
  };
  const actions = adminActionsOf(cluster, { system: systemOfClient("tested", client), replication: 2 });
  // Without a status, no node is known to lead.
  expect(actions.offered.map(({ name }) => name)).toEqual(["compact", "idle"]);
  expect(await inVirtualTime(actions.perform("compact", nodeName("n2"), never))).toBe("n2");
  await expect(inVirtualTime(actions.perform("idle", nodeName("n2"), never))).rejects.toThrow("no evidence");
});

test("the nodes of other tiers follow the leader that its own tier has elected", async () => {
  const nodes = nodeNames(5);
  const services = { n1: "master", n2: "master", n3: "master", n4: "volume", n5: "volume" };
  const system = { ...systemOfClient("tested", described), services };
  const site = {
    system,
    nodes,
    addresses: () => new Map(nodes.map((node) => [node, address()])),
  } as unknown as ClientSite;
  let leader: string | null = null;
  const member = { opening: null, conversation: { ask: async () => ({ kind: "ok", output: { leader } }) } };
  const pool = { take: () => member, recordResult: () => undefined } as unknown as Pool;
  const statuses = new Statuses(site, pool, () => 1_000, expect.fail);
  const reported = async (node: string, named: string | null) => {
    leader = named;
    return (await statuses.of(nodeName(node), never)).groups[0]?.leader;
  };
  expect([await reported("n1", "n1"), await reported("n4", null)]).toEqual(["n1", null]);
  expect([await reported("n2", "n1"), await reported("n4", null), await reported("n3", null)]).toEqual([
    "n1",
    "n1",
    null,
  ]);
});
