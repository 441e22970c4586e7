// Tests the order of a power cut's steps, its confirmation, and the drawn sequences.
import { expect, test, vi } from "vitest";
import { nodeNames, unsyncedFates, type Marker, type NodeName } from "../../cluster/index.js";
import { presetNames } from "../presets.js";
import { drawn as drawSchedule, problemsOfDrawn, systemWith } from "../testing/schedule-limits.js";
import { builtInKinds } from "./index.js";
import { allCapabilities } from "../testing/fake-cluster.js";
import { fourStages, n1, n2, never, setUp, timed } from "../testing/fake-executor.js";

const members = nodeNames(3);
const timing = { electionTimeoutMs: 5_000, bootTimeoutMs: 25_000 };

/** Cuts the power of n2. Nodes boot for 20 s, and name n1 as their leader until `electedAtMs`. */
async function cut(marker: Marker, fields: { flush?: boolean; behind_ms?: number }, electedAtMs = 0) {
  const fault = { kind: "power-cut", target: { by: "name", nodes: [n2] }, ...timed, ...fields } as const;
  const { cluster, nemesis, time, stages } = setUp([fault], { timing, defects: { bootMs: 20_000 } });
  const plain = { ...cluster, ...cluster.processes };
  const startedAtMs = new Map<NodeName, number>();
  Object.assign(cluster, { power: { cut: (node: NodeName) => plain.kill(node).then(() => ({ marker, files: [] })) } });
  cluster.processes.start = (node) => plain.start(node).then(() => void startedAtMs.set(node, time.nowMs()));
  cluster.status = async (node, signal) => ({
    ...(await plain.status(node, signal)),
    groups: [{ group: 0, members, leader: time.nowMs() < electedAtMs ? n1 : n2 }],
  });
  await time.drive(nemesis.run(never));
  return { stages: stages(), calls: cluster.calls, startedAtMs };
}

test.each([
  ["lost", false, "confirmed-on"],
  ["kept", false, "unconfirmed"],
  ["kept", true, "confirmed-on"],
  ["lost", true, "unconfirmed"],
] as const)("a marker that is %s, with flush %s, means %s", async (marker, flush, stage) => {
  const { stages, calls } = await cut(marker, { flush });
  expect(stages[1]).toBe(`0 ${stage}`);
  expect(calls).toEqual(["kill n2", "start n2"]);
});

test.each([
  ["when the others have elected", 30_000, 30_000],
  ["four election timeouts after the others are ready, if they wait for it", Infinity, 43_500],
])("the leader dies last, and returns %s", async (_, electedAtMs, returnsAtMs) => {
  const { stages, calls, startedAtMs } = await cut("lost", { behind_ms: 1_000 }, electedAtMs);
  expect(calls).toEqual(["kill n3", "kill n2", "kill n1", "start n2", "start n3", "start n1"]);
  expect(startedAtMs.get(n1)).toBeGreaterThanOrEqual(returnsAtMs);
  expect(startedAtMs.get(n1)).toBeLessThan(returnsAtMs + 1_000);
  expect(stages).toEqual(fourStages);
});

test("a cut waits for the slow election that the one before it caused", async () => {
  const leaderOf = (_: number, nowMs: number) => (nowMs < 15_000 ? null : n1);
  const fault = { kind: "power-cut", target: { by: "leader", group: 0 }, ...timed } as const;
  const { cluster, nemesis, time, stages } = setUp([fault], { timing, leaderOf });
  Object.assign(cluster, {
    power: { cut: (node: NodeName) => cluster.processes.kill(node).then(() => ({ marker: "lost", files: [] })) },
  });
  await time.drive(nemesis.run(never));
  expect(stages()).toEqual(fourStages);
});

const limits = {
  system: systemWith({}),
  kinds: builtInKinds(),
  nodes: members,
  groups: [{ group: 0, members }],
  capabilities: allCapabilities,
  operationTimeoutMs: 500,
};

test.each([200, 1_000, 5_000])("each seed draws the three sequences, with elections of %i ms", (electionTimeoutMs) => {
  for (let seed = 1; seed <= 20; seed++) {
    const input = { ...limits, electionTimeoutMs, timeLimitMs: 80_000, seed };
    const faults = drawSchedule({ ...input, nemesis: "power-cut" });
    expect(problemsOfDrawn({ ...input, nemesis: "power-cut" })).toEqual([]);
    const drawn = faults.map((fault) => ["behind_ms", "hang_ms"].filter((field) => field in fault).join());
    expect(drawn).toEqual(expect.arrayContaining(["", "behind_ms", "behind_ms,hang_ms"]));
  }
});

test("the cuts of a long run drop, tear and zero, and only a run that asks for it undoes names", () => {
  const input = { ...limits, electionTimeoutMs: 500, timeLimitMs: 300_000, seed: 1 };
  const drawn = (nemesis: string) => drawSchedule({ ...input, nemesis });
  const fates = drawn("power-cut").flatMap((fault) => ("unsynced" in fault ? [fault.unsynced] : []));
  expect(new Set(fates)).toEqual(new Set(unsyncedFates));
  expect([...drawn("power-cut"), ...drawn("all")].map(({ kind }) => kind)).not.toContain("unsynced-names");
  expect(drawn("unsynced-names")[0]).toMatchObject({ kind: "unsynced-names", target: { nodes: members } });
});

test.each([
  [{ kind: "power-cut", unsynced: "tear" }, { unsynced: "tear" }],
  [{ kind: "power-cut" }, { unsynced: "drop" }],
  [{ kind: "unsynced-names", watch_ms: 300 }, { watchNamesMs: 300 }],
] as const)("%j asks the disk for %j, and its evidence has the changed files", async (fields, how) => {
  const { cluster, nemesis, time, records } = setUp([{ ...fields, target: { by: "name", nodes: [n2] }, ...timed }]);
  const files = [{ file: "log", what: "torn", offset: 512, bytes: 9 }];
  const cutPower = vi.fn((node: NodeName) => cluster.processes.kill(node).then(() => ({ marker: "lost", files })));
  Object.assign(cluster, { power: { cut: cutPower } });
  await time.drive(nemesis.run(never));
  expect(cutPower).toHaveBeenCalledWith(n2, expect.objectContaining(how));
  expect(records.find(({ stage }) => stage === "confirmed-on")?.evidence).toMatchObject({ nodes: { n2: { files } } });
});

test("only the preset all cuts the power", () => {
  const input = { ...limits, electionTimeoutMs: 500, timeLimitMs: 600_000, seed: 1, upgradeTo: ["2"] };
  const cutting = presetNames.filter((preset) =>
    drawSchedule({ ...input, nemesis: preset }).some(({ kind }) => kind === "power-cut"),
  );
  expect(cutting).toEqual(["all"]);
});
