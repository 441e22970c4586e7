// A command that cannot do what it is asked says why, with exit code 254, before it starts anything.
import { resolve } from "node:path";
import { expect, test } from "vitest";
import { readReplayFile } from "../extensions/simulation/replay/replay-file.js";
import { systemNamed } from "../plan/index.js";
import { folderWith } from "./testing/perform.js";
import "../system/extension.js";

test.each([
  ["run --on simulation --on-violation freeze", "minos trace"],
  ["run --on simulation --rate max", "--rate max needs real nodes"],
  ["run --on-violation melt", '"melt"; use end, continue, or freeze'],
  ["run --freeze-for 5m", "works only together with --on-violation freeze"],
  ["run --on simulation --nemesis power-cut", "already loses what was not synced"],
  ["run --on simulation --nemesis all", "already loses what was not synced"],
  ["replay missing.json", "missing.json cannot be read"],
])("minos %s is refused with the message %j", async (line, reason) => {
  const { code, err } = await folderWith({}).minos(...line.split(" "));
  expect([code, err]).toEqual([254, expect.stringContaining(reason)]);
});

test("a replay on real nodes refuses the faults that only a simulated disk has", async () => {
  const file = resolve("system/store/regressions/m22/replay.json");
  const { code, err } = await folderWith({}).minos("replay", file, "--any-build", "--on", "local");
  expect([code, err]).toEqual([254, expect.stringMatching(/fail-fsync.*only a simulated disk/)]);
});

const plans = {
  "empty.yaml": "faults: []",
  "small.yaml": "{ plan: { on: simulation, nodes: 1, replication: 1 }, matrix: { nemesis: [none, partition] } }",
};

test.each([
  ["run --on simulation --nodes 1 --replication 1 --nemesis latency", "a single node has no links"],
  ["run --on simulation --nodes 2 --replication 2 --nemesis standard", "a group of 2 is too small"],
  [
    "run --on simulation --nodes 1 --replication 1 --nemesis kill,partition",
    "partition: this fault cannot be injected here: a single node",
  ],
  ["run --on simulation --time-limit 1s", "by default a run has faults (standard), but a load of 1000 ms is too short"],
  ["run --on simulation --workload scenario-1 --nemesis kill --time-limit 1s", "asks for faults (kill)"],
  ["run --on simulation --plan empty.yaml", "its schedule is empty"],
  ["hunt --time-limit 100ms", "too short to inject a fault"],
  ["campaign small.yaml --dry-run", "a single node"],
  ["campaign --on simulation --seed 1..3 --nemesis kill --nemesis power-cut --dry-run", "already loses"],
])("minos %s would lack its faults, and is refused with the message %j", async (line, reason) => {
  const { code, err } = await folderWith(plans).minos(...line.split(" "));
  expect([code, err]).toEqual([254, expect.stringContaining(reason)]);
});

test("the time limit that a refusal names has room for a fault", async () => {
  const { minos } = folderWith({});
  const dry = (limit: string) => minos("campaign", "--on", "simulation", "--time-limit", limit, "--dry-run");
  const [, limit = ""] = /at least (\d+s)/.exec((await dry("1s")).err) ?? [];
  expect((await dry(limit)).code).toBe(0);
});

test("a replay that gives another history is unknown, and no crash", async () => {
  const file = readReplayFile("system/store/regressions/m13/replay.json");
  const plan = { ...file.plan, settings: undefined, build: (await systemNamed("store")).buildHash };
  const { minos } = folderWith({ "replay.json": JSON.stringify({ ...file, plan }) });
  const { code, err } = await minos("replay", "replay.json");
  expect([code, err]).toEqual([2, expect.stringContaining("another version of Minos")]);
});
