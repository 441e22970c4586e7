// Scenes survive serialisation, follow the protocol, and require service exactly if some node hears
// a majority.
import { expect, test } from "vitest";
import { nodeNames } from "../../../cluster/index.js";
import { createRandom } from "../../../common/index.js";
import type { JsonValue } from "../../../history/index.js";
import { huntPlan } from "../hunt/hunt-plan.js";
import { simulateAndJudge } from "./simulate-and-judge.js";
import { membersThatServe } from "../executor/serving-watch.js";
import { drawScenes } from "../nemesis/scenes.js";
import { parseScenes, type Scene } from "../../../nemesis/index.js";
import { systemNamed } from "../../../plan/systems.js";
import { isNightly } from "../../../test/testing/cases.js";
import { withBug } from "../../../plan/index.js";
import { listedSchedule } from "../../../test/testing/schedules.js";
import { deterministicOf } from "../systems.js";
import "../../../system/extension.js";

const draw = (seed: number): readonly Scene[] =>
  drawScenes(createRandom(seed, "test"), { groups: 2, timeLimitMs: 10_000, electionTimeoutMs: 500 });

async function play(mutant: string | null, nodes: number, seed: number, scenes: readonly Scene[]) {
  const system = await systemNamed("store", { settings: withBug("", mutant) });
  const deterministic = await deterministicOf(system);
  const drawn = huntPlan(seed, {
    system,
    deterministic,
    settings: "spares=0",
    timeLimitMs: 10_000,
    ratePerS: 50,
  });
  const options = { triggers: [], scenes: scenes as unknown as JsonValue };
  const nemesis = { ...listedSchedule([], "overlapping"), options };
  const plan = { ...drawn, nodes, replication: nodes, concurrency: 2 * nodes, keys: 2, nemesis };
  return simulateAndJudge(plan, system, deterministic);
}

test("scenes come back from a plan as they were, and what is wrong is named", () => {
  for (const scenes of Array.from({ length: 100 }, (_, seed) => draw(seed)))
    expect(parseScenes(JSON.parse(JSON.stringify(scenes)))).toEqual(scenes);
  const twice = { scene: "leads-twice", group: 0, at_ms: 0, for_ms: 1 };
  expect(() => parseScenes([{ ...twice, scene: "opera" }])).toThrow("scenes[0].scene: expected one of quorum-loss");
  expect(() => parseScenes([{ ...twice, steps: [{ target: "audience" }] }])).toThrow("scenes[0].steps[0].target");
});

if (isNightly)
  test("a node leads twice: the others get faults until it does", async () => {
    const step = { target: "leader", do: "cut", mode: "drop", decides: 2, overlap_ms: 0 } as const;
    const steps = Array.from({ length: 8 }, () => step);
    const { run, verdict } = await play(null, 3, 11, [
      { scene: "leads-twice", group: 0, at_ms: 500, for_ms: 3_000, steps },
    ]);
    const leaders = run.events.flatMap((event) =>
      event.type === "fault" && event.stage === "requested" ? [String(event.targets[0]).split(">")[0]] : [],
    );
    const changes = run.events.flatMap((event) =>
      event.type === "node" && event.what === "leader-change" ? [event.node] : [],
    );
    expect(leaders.length).toBeGreaterThanOrEqual(2);
    expect(leaders.slice(1)).not.toContain(leaders[0]);
    expect(changes).toContain(leaders[0]);
    expect(verdict.valid).toBe(true);
  });

const cut = (scene: "quorum-loss" | "constrained-election" | "chained"): Scene => {
  return { scene, group: 0, at_ms: 1_500, for_ms: 5_000, mode: "drop", lag_ms: 200 };
};

test.each(["quorum-loss", "constrained-election", "chained"] as const)(
  "%s among five: the store serves within the bound, and that is looked at",
  async (scene) => {
    const { run, verdict } = await play(null, 5, 3, [cut(scene)]);
    expect(verdict.violations).toEqual([]);
    expect(run.invariantChecks?.["a connected group serves"]).toBeGreaterThan(10);
  },
);

if (isNightly)
  test("candidates that hear no majority outbid the one that does, and the group is seen not to serve in time", async () => {
    const { verdict } = await play("M48", 5, 2, [cut("constrained-election")]);
    const sentences = verdict.violations.map((violation) => `${violation.class}: ${violation.message}`);
    expect(sentences[0]).toMatch(
      /^unavailable: group 0 served nothing for \d+ ms in which a node of it heard a majority/,
    );
  });

test("service is required only of nodes connected to every possible leader", () => {
  const names = nodeNames(5);
  const serving = (cut: readonly string[]): string => [...membersThatServe(names, new Set(cut))].join(" ");
  const both = (...pairs: readonly string[]): readonly string[] =>
    pairs.flatMap((pair) => {
      const [left = "", right = ""] = pair.split("-");
      return [`${left}>${right}`, `${right}>${left}`];
    });
  expect(serving([])).toBe("n1 n2 n3 n4 n5");
  // All nodes hear only n2.
  expect(serving(both("n1-n3", "n1-n4", "n1-n5", "n3-n4", "n3-n5", "n4-n5"))).toBe("n1 n2 n3 n4 n5");
  // The same without n1: its clients can expect no service.
  expect(serving(both("n1-n2", "n1-n3", "n1-n4", "n1-n5", "n3-n4", "n3-n5", "n4-n5"))).toBe("n2 n3 n4 n5");
  // A row: the middle and its neighbours hear three, and only the middle reaches all of them.
  expect(serving(both("n1-n3", "n1-n4", "n1-n5", "n2-n4", "n2-n5", "n3-n5"))).toBe("n3");
  // n1 can send, but receives nothing.
  expect(serving(["n2>n1", "n3>n1", "n4>n1", "n5>n1"])).toBe("n2 n3 n4 n5");
});

// These seeds once caused false alarms. In one, a promise reported an acceptance sent later in the
// same turn. In the others, clients had asked only nodes that could not reach the leader.
test.each([1_003_143, ...(isNightly ? [1_000_279, 1_001_714] : [])])(
  "seed %i of the store has no violation",
  async (seed) => {
    const system = await systemNamed("store");
    const deterministic = await deterministicOf(system);
    const plan = huntPlan(seed, { system, deterministic, timeLimitMs: 60_000, ratePerS: 20 });
    const { verdict } = await simulateAndJudge(plan, system, deterministic);
    expect(verdict.violations.map(({ message }) => message)).toEqual([]);
    expect(verdict.valid).toBe(true);
  },
);
