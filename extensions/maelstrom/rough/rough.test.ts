// Rough faults on whole runs of programs, in virtual time.
import { readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { expect, test } from "vitest";
import { folderWith } from "../../../cli/testing/perform.js";
import { faultsOf, parseTriggers } from "../../../nemesis/index.js";
import { prepareRun, type PlanRequest } from "../../../plan/index.js";
import { simulateAndJudge } from "../../simulation/run/simulate-and-judge.js";
import { planFileOf } from "../../../plan/plan-file.js";
import { sourceOf } from "../../../plan/index.js";
import { cases, isNightly } from "../../../test/testing/cases.js";
import { mistaken, mistakes } from "../testing/mistakes.js";

const raft = resolve("examples/maelstrom/raft/raft.cjs");
const small = { program: raft, on: "simulation", nodes: 3, seed: 1, time_limit_ms: 2_000, rate_per_s: 10 };
const echo = { program: `${mistaken("echo")} fixed`, workload: "echo" };
const saved = (code: string): string => join(folderWith({ "node.cjs": code }).cwd, "node.cjs");
const fault = (
  kind: string,
  at_ms: number,
  for_ms: number,
  more: object = { target: { by: "name", nodes: ["n0"] } },
) => ({ kind, at_ms, for_ms, glitch: true, ...more });

async function runOverlapping(flags: PlanRequest["flags"], faults: readonly object[], options: object = {}) {
  const file = planFileOf({ nemesis: { name: "swarm", type: "overlapping", faults, options } }, "the plan");
  const { plan, system } = await prepareRun({ flags: { ...small, ...flags }, file });
  const { run, verdict } = await simulateAndJudge(plan, system);
  const at = (stage: string) =>
    run.events.flatMap((event) => (event.type === "fault" && event.stage === stage ? [event] : []));
  return { run, verdict, begun: at("confirmed-on"), ended: at("confirmed-off") };
}

async function hunted(program: string, workload: string, seed: number) {
  const system = await sourceOf({ program, workload }).load();
  const plan = system.parts?.huntPlan?.(seed, {});
  if (plan === undefined) throw new Error("a program has no hunt");
  return (await simulateAndJudge(plan, system)).verdict;
}

test("every size and length gets a schedule with the named kind, and its stored plan repeats it", async () => {
  for (let seed = 0; seed < cases(120); seed += 1) {
    const lengthMs = seed === 100 ? 7_200_000 : ([1_000, 4_000, 20_000][seed % 3] ?? 0);
    const flags = { ...small, seed, nodes: 1 + (seed % 5), time_limit_ms: lengthMs, nemesis: "rough,power-cut" };
    const { plan } = await prepareRun({ flags, file: null });
    expect(faultsOf(plan.nemesis).map(({ kind }) => kind)).toContain("power-cut");
    expect(parseTriggers(plan.nemesis.options["triggers"]).filter(({ on }) => typeof on === "string")).toEqual([]);
    expect((await prepareRun({ flags: {}, file: planFileOf(plan, "the plan") })).plan.nemesis).toEqual(plan.nemesis);
  }
});

test("a few seeds of a hunt only leave their leaders alone for seconds", async () => {
  const { parts } = await sourceOf({ program: raft }).load();
  const plans = Array.from({ length: 40 }, (_, seed) => parts?.huntPlan?.(seed, {}) ?? []).flat();
  const plain = plans
    .map(({ nemesis }) => faultsOf(nemesis))
    .filter(
      (faults) =>
        faults.length <= 6 &&
        faults.filter((fault) => "shape" in fault && fault.shape === "isolate-leader" && fault.for_ms > 2_000)
          .length === 3,
    );
  expect(plain.length).toBeGreaterThan(0);
  expect(plain.length).toBeLessThan(12);
});

test("a hand-over targets the leader and then each successor, whose cut ends that of the one before", async () => {
  const rareMessage = {
    on: { place: 3, quiet_ms: 120 },
    what: "sent",
    target: "sender",
    from_ms: 600,
    skips: 0,
    delay_ms: 1,
  };
  const triggers = [{ ...rareMessage, do: "cut", mode: "drop", for_ms: 900, until_next: true, times: 2 }];
  const { run, begun, ended } = await runOverlapping(
    {},
    [fault("kill", 600, 300, { target: { by: "leader", group: 0 } })],
    {
      triggers,
    },
  );
  const elected = [...run.logs].flatMap(([node, lines]) =>
    lines.map((line) => ({ node, atS: Number.parseFloat(line) })),
  );
  const leaders = elected.toSorted((one, other) => one.atS - other.atS).map(({ node }) => node);
  expect(begun.map(({ targets }) => targets[0]?.split(">")[0])).toEqual(leaders.slice(0, 3));
  expect(ended.find((event) => event.fault === 1)?.time).toBeCloseTo(begun[2]?.time ?? 0, -3);
});

test("a program without files is paused in place of an unasked kill, and the verdict says so", async () => {
  const faults = [fault("kill", 500, 600)];
  const options = { kills_need_files: true };
  const runs = [
    await runOverlapping(echo, faults, options),
    await runOverlapping(echo, faults),
    await runOverlapping({}, faults, options),
  ];
  expect(runs.map(({ begun }) => begun[0]?.kind)).toEqual(["pause", "kill", "kill"]);
  expect(runs.map(({ verdict }) => verdict.warnings.join().includes("writes no file"))).toEqual([true, false, false]);
});

test("a run is unknown if a kind that was asked for is never injected", async () => {
  const faults = [fault("pause", 100, 1_000), fault("kill", 200, 10)];
  expect((await runOverlapping(echo, faults, { owed_kinds: ["pause"] })).verdict.valid).toBe(true);
  expect((await runOverlapping(echo, faults, { owed_kinds: ["kill"] })).verdict.valid).toBe("unknown");
});

test("a node need not give an answer that a power cut has taken with it", async () => {
  const faults = Array.from({ length: 20 }, (_, at) => fault("power-cut", 100 + 20 * at, 1, { target: { by: "all" } }));
  const { run, verdict } = await runOverlapping({ ...echo, rate_per_s: 400, time_limit_ms: 1_000 }, faults);
  expect(run.events.some(({ type }) => type === "info")).toBe(true);
  expect(verdict.valid).toBe(true);
});

test("a restarted node is blamed for a missing init_ok only if no other fault was in its way", async () => {
  const program = saved(`require("readline").createInterface({ input: process.stdin }).on("line", (line) => {
    const { src, dest, body } = JSON.parse(line);
    if (body.type === "init" && require("fs").existsSync("began")) return;
    require("fs").writeFileSync("began", "yes");
    console.log(JSON.stringify({ src: dest, dest: src, body: { type: body.type + "_ok", in_reply_to: body.msg_id, echo: body.echo } }));
  });`);
  const flags = { program, workload: "echo" };
  const kill = fault("kill", 500, 10);
  const cut = fault("partition", 400, 500, { shape: "custom", mode: "drop", links: ["n1>n0"] });
  expect((await runOverlapping(flags, [kill])).verdict.valid).toBe(false);
  expect((await runOverlapping(flags, [cut, kill])).verdict.valid).toBe("unknown");
});

test("a hunt slows its faults for a program that answers late, unless the user has chosen the timing", async () => {
  const { parts } = await sourceOf({ program: raft }).load();
  const fitted = (tookMs: number | undefined, settings: string) => parts?.fitHunt?.({ settings }, async () => tookMs);
  expect(await fitted(2_000, "loss=0.1")).toBe("loss=0.1,fault-interval-ms=2400");
  expect(await fitted(2_000, "fault-interval-ms=100")).toBeUndefined();
  expect([await fitted(300, ""), await fitted(undefined, "")]).toEqual([undefined, undefined]);
});

if (isNightly) {
  test.each(mistakes)("a hunt does not accuse the correct node of %s", async (workload) => {
    const verdicts = [];
    for (let seed = 1; seed <= 10; seed += 1)
      verdicts.push(await hunted(`${mistaken(workload)} fixed`, workload, seed));
    expect(verdicts.flatMap(({ violations }) => violations)).toEqual([]);
    expect(verdicts.map(({ valid }) => valid)).toContain(true);
  });

  // `minos hunt` finds a new seed if a change of the faults has moved the critical moment.
  test.each([
    ["old-term-commit", 923],
    ["vote-forgotten", 11],
  ])("a hunt shows %s with seed %i, which the correct node passes", async (name, seed) => {
    const bugs = JSON.parse(readFileSync(join(raft, "../bugs.json"), "utf8"));
    const mutated = saved(readFileSync(raft, "utf8").replace(bugs[name].find, bugs[name].replace));
    expect((await hunted(mutated, "lin-kv", seed)).valid).toBe(false);
    expect((await hunted(raft, "lin-kv", seed)).valid).toBe(true);
  });
}
