// The store detects disk damage: the node refuses permanently, the others serve, and the run is
// valid. Stores that miss the damage fail under the same faults.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { faultsOf, type ListedFault, type Schedule } from "../../../nemesis/index.js";
import { huntPlan } from "../hunt/hunt-plan.js";
import { simulateAndJudge, type JudgedSimulation } from "./simulate-and-judge.js";
import { drawDamage } from "../nemesis/random-faults.js";
import { systemNamed } from "../../../plan/systems.js";
import { withBug } from "../../../plan/index.js";
import type { Plan } from "../../../run/prepare/plan.js";
import { jsonLines } from "../../../run/stored-runs/results-folder.js";
import { listedSchedule } from "../../../test/testing/schedules.js";
import { deterministicOf } from "../systems.js";

const kinds = ["damage-file", "latent-error", "wipe-disk"] as const;
type Kind = (typeof kinds)[number];
const names: readonly string[] = kinds;

async function store(mutant: string | null = null) {
  const system = await systemNamed("store", { settings: withBug("", mutant) });
  const deterministic = await deterministicOf(system);
  return { system, deterministic };
}

const faultOf = (kind: Kind, node: string, at_ms = 1_500): ListedFault => {
  const common = { at_ms, for_ms: 500, glitch: true, target: { by: "name", nodes: [node] } } as const;
  return kind === "damage-file" ? { ...common, kind, how: "truncate", file: "*.wal" } : { ...common, kind };
};

/**
 * Three nodes under these faults and nothing else, by a hunt's nemesis or by the nemesis that real
 * clusters have, too.
 */
async function runWith(
  faults: readonly ListedFault[],
  type: Schedule["type"],
  seed = 4,
  settings = "snapshot-every=25000",
): Promise<JudgedSimulation> {
  const base = await store();
  const drawn = huntPlan(seed, { ...base, settings: "spares=0", timeLimitMs: 6_000, ratePerS: 60 });
  const plan: Plan = {
    ...drawn,
    nodes: 3,
    replication: 3,
    concurrency: 6,
    keys: 2,
    settings,
    nemesis: { ...listedSchedule(faults, type), options: { settings: { usesFiles: 1 } } },
  };
  return simulateAndJudge(plan, base.system, base.deterministic);
}

const refusedIn = ({ run }: JudgedSimulation): readonly string[] =>
  run.events.flatMap((event) => (event.type === "node" && event.what === "refused" ? [event.node] : []));

describe.each(kinds)("%s", (kind) => {
  test.each(["overlapping", "trials"] as const)(
    "carried out by the %s, it is confirmed on and off; the node is refused for good, the others serve, and the run is valid",
    async (nemesis) => {
      const hunted = await runWith([faultOf(kind, "n2")], nemesis);
      const stages = hunted.run.events.flatMap((event) => (event.type === "fault" ? [event.stage] : []));
      expect(stages).toEqual(["requested", "confirmed-on", "heal-requested", "confirmed-off"]);
      expect(refusedIn(hunted)).toEqual(["n2"]);
      const samples = hunted.run.samples.filter(({ node, time_ns }) => node === "n2" && time_ns > 2.1e9);
      expect(samples.length).toBeGreaterThan(30);
      expect(samples.every(({ status }) => status === null || (!status.ready && status.groups.length === 0))).toBe(
        true,
      );
      const late = hunted.run.events.filter((event) => event.type === "ok" && event.time > 3e9);
      expect(late.length).toBeGreaterThan(80);
      expect([hunted.verdict.valid, hunted.verdict.unknown, hunted.run.notes]).toEqual([true, [], []]);
    },
  );
});

test("a node survives a damaged snapshot", async () => {
  const fault = { ...faultOf("damage-file", "n2"), file: "#.snapshot" };
  const hunted = await runWith([fault], "trials", 5, "snapshot-every=8");
  expect([hunted.verdict.valid, hunted.run.faults, refusedIn(hunted)]).toEqual([true, 1, []]);
});

test("paced faults go on beside a node that has refused, and `undo` brings it back; the verdict lists each damage", async () => {
  const fault = { ...faultOf("damage-file", "n2"), paced: true };
  const undone = { ...fault, undo: true };
  const hunted = await runWith([fault, undone], "trials");
  const { valid, checkers, warnings } = hunted.verdict;
  expect([valid, refusedIn(hunted)]).toEqual([true, []]);
  const { rows = [] } = checkers.find(({ checker }) => checker === "damaged-files")?.table ?? {};
  expect(rows.map((row) => row.at(-1))).toEqual(["refused", "refused"]);
  expect(warnings.join()).toContain("loses nothing, or refuses to start. (docs/systems.md#the-included-store");
});

test("damage beyond a minority of a group is skipped", async () => {
  const faults = [
    faultOf("wipe-disk", "n1"),
    faultOf("damage-file", "n2", 2_500),
    faultOf("latent-error", "n3", 3_500),
  ];
  const hunted = await runWith(faults, "overlapping");
  expect(refusedIn(hunted)).toEqual(["n1"]);
  expect([hunted.run.faults, hunted.run.skippedFaults, hunted.verdict.valid]).toEqual([1, 2, true]);
});

test("a run whose faults were all skipped is unknown", async () => {
  const { run, verdict } = await runWith([faultOf("wipe-disk", "n9")], "overlapping");
  expect([run.skippedFaults, verdict.unknown[0]?.cause]).toEqual([1, "fault-unconfirmed"]);
  expect(verdict.unknown[0]?.message).toMatch(/was skipped|was never begun/);
});

test("seeds draw damage from a stream of its own, with every kind, and most draw none", async () => {
  const input = { groups: 2, timeLimitMs: 10_000, electionTimeoutMs: 500 };
  const all = Array.from({ length: 300 }, (_, seed) => drawDamage({ seed, ...input }, true));
  expect(all).toEqual(Array.from({ length: 300 }, (_, seed) => drawDamage({ seed, ...input }, true)));
  expect([...new Set(all.flat().map(({ kind }) => kind))].sort()).toEqual([...kinds]);
  const some = all.filter((faults) => faults.length > 0).length;
  expect(some).toBeGreaterThan(50);
  expect(some).toBeLessThan(130);
  const base = await store();
  const lasting = { ...base.deterministic, survivesLostDisks: false };
  for (let seed = 1; seed <= 40; seed += 1) {
    const drawn = { timeLimitMs: 10_000, ratePerS: 20 };
    const damaged = huntPlan(seed, { ...base, ...drawn });
    const whole = huntPlan(seed, { ...base, deterministic: lasting, ...drawn });
    const others = faultsOf(damaged.nemesis).filter(({ kind }) => !names.includes(kind));
    expect({ ...damaged, nemesis: { ...damaged.nemesis, faults: others } }).toEqual(whole);
  }
});

test("a plan with damage gives the same history again, byte for byte, and reads back from its text", async () => {
  const faults = [faultOf("damage-file", "n2")];
  const first = await runWith(faults, "overlapping");
  const second = await runWith(JSON.parse(JSON.stringify(faults)) as readonly ListedFault[], "overlapping");
  expect(jsonLines(second.run.events)).toBe(jsonLines(first.run.events));
});

/** Bugs that only such faults can show, each in one place of the sources, with a seed that shows it. */
const careless = [
  {
    title: "a log reader that does not look at checksums",
    seed: 19,
    shows: "crash",
    file: "runtime/wal-format.ts",
    find: "  if (segment.readUInt32LE(at + 16) !== batchChecksum(segment, at, length, salt)) return null;\n",
    replace: "",
  },
  {
    title: "a log reader that takes a damaged end for a torn tail",
    seed: 336,
    shows: "lost write",
    file: "runtime/wal.ts",
    find: "    refuseLostEnd(place, scan);\n",
    replace: "",
  },
  {
    title: "a node that draws no identity, so that an empty disk comes back as a member",
    seed: 15,
    shows: "replica divergence",
    file: "runtime/deterministic.ts",
    find: "    const { replication, clusterId, identity, incarnation } = options;\n    const nodes =",
    replace:
      "    const { replication, clusterId, incarnation } = options;\n    const identity = `node ${options.node}`;\n    const nodes =",
  },
];

describe("stores that trust their disks", () => {
  let folder = "";
  beforeAll(() => {
    folder = mkdtempSync(join(tmpdir(), "minos-damage-"));
  });
  afterAll(() => rmSync(folder, { recursive: true }));

  test.each(careless)(
    "$title: found by a hunt's nemesis as it is",
    async ({ title, seed, shows, file, find, replace }) => {
      const patch = join(folder, `${title.replaceAll(/\W/g, "-")}.json`);
      writeFileSync(patch, JSON.stringify({ file, find, replace }));
      const base = await store(patch);
      const plan = huntPlan(seed, { ...base, timeLimitMs: 10_000, ratePerS: 50 });
      expect(faultsOf(plan.nemesis).some(({ kind }) => names.includes(kind))).toBe(true);
      const { verdict } = await simulateAndJudge(plan, base.system, base.deterministic);
      expect(verdict.violations[0]?.class).toBe(shows);
    },
  );
});
