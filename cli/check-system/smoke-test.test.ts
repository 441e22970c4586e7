import { expect, test } from "vitest";
import { prepare, simulation, workloads } from "../../library/index.js";
import { prepareRun } from "../../plan/prepare.js";
import { systemNamed } from "../../plan/systems.js";
import { beginsAtOnce, faultsOf, stepsOf, type Trial } from "../../nemesis/index.js";
import { otherWorkloadsOf, smokeTestOf } from "./smoke-test.js";
import "../../system/extension.js";
import "../../extensions/simulation/extension.js";

async function planOf(flags: Parameters<typeof smokeTestOf>[1]) {
  const request = smokeTestOf(await systemNamed("store"), { system: "store", on: "simulation", ...flags });
  return (await prepareRun(request, { toxiproxy: null, baseImage: null })).plan;
}

const trialsOf = ({ file }: ReturnType<typeof smokeTestOf>) => (file?.faults ?? []) as unknown as readonly Trial[];
const stepsIn = (request: ReturnType<typeof smokeTestOf>) => trialsOf(request).flatMap(stepsOf);

test.each([
  [{}, ["n1>n2", "n2>n1", "n1>n3", "n3>n1"]],
  [{ nodes: 6, replication: 3 }, ["n1>n2", "n2>n1", "n1>n3", "n3>n1"]],
])("with %j the partition cuts n1 from its whole group, so it hits a link that is in use", async (flags, links) => {
  expect(faultsOf((await planOf(flags)).nemesis).at(-1)).toMatchObject({ kind: "partition", links });
});

test("the client's connections are broken first, while every node is healthy", async () => {
  const faults = stepsIn(smokeTestOf(await systemNamed("store"), { on: "local" }));
  const kinds = ["lost-answers", "closed-connections", "late-requests", "silent-connections", "kill"];
  expect(faults.slice(0, 5)).toMatchObject(kinds.map((kind) => ({ kind })));
});

test("each fault of nodes waits for the system and not for a time, and none is dropped if the system is slow", async () => {
  const [, ...ofNodes] = trialsOf(smokeTestOf(await systemNamed("store"), { on: "local" }));

  expect(ofNodes.map((trial) => beginsAtOnce(trial) && trial.required)).toEqual([true, true, true, true]);
});

test("only a client that routes gets a time in which all nodes are paused", async () => {
  const store = await systemNamed("store");
  const lastFault = (clientsRoute: boolean) => stepsIn(smokeTestOf({ ...store, clientsRoute }, {})).at(-1);
  expect(lastFault(true)).toMatchObject({ kind: "pause", target: { nodes: ["n1", "n2", "n3"] } });
  expect(lastFault(false)).toMatchObject({ kind: "partition" });
});

test("a violation does not end the smoke test before its faults are tried", async () => {
  expect(await planOf({})).toMatchObject({ on_violation: "continue" });
});

test.for([
  ["deletes is recommended for a linearizable store without cas", "linearizable", ["deletes"]],
  ["no workload is recommended that a weaker model cannot judge", "eventual", []],
] as const)("%s", async ([, consistency, expected]) => {
  const system = { ...(await systemNamed("store")), functions: ["get", "put", "delete"] };
  const prepared = await prepare({ system, on: simulation(), workload: workloads.readWrite, consistency });

  expect(otherWorkloadsOf(prepared).map(({ name }) => name)).toEqual(expected);
});

test("a change of members comes last, and removes the leader", async () => {
  const request = smokeTestOf(await systemNamed("store"), {}, { changesMembers: true });

  expect(stepsIn(request).at(-1)).toMatchObject({ kind: "member-remove", target: { by: "leader" } });
});
