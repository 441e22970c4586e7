// Measures shrinking. For each planted bug it finds a failing run with at least 500 operations and
// 20 faults, shrinks it, and prints both sizes and the processor time.
//   npm run mutants:shrink
//   npm run mutants:shrink -- --seed 1 --only M08,M13 --search-time 60s --shrink-time 30s
// Seeds rotate through three loads, because a bug that shows early needs a high rate to make a
// large run. Both limits are processor time, so other work does not disturb them.
// Exit code 1: fewer than 80 % of the "must" bugs became small.
import { parseArgs } from "node:util";
import { huntPlan, shrink } from "../campaign/index.js";
import { deterministicOf, simulateAndJudge, storedTest, systemNamed } from "../plan/index.js";
import { simulate, type Plan } from "../run/index.js";
import { type DeterministicSystem, type System, parseDuration } from "../cluster/index.js";
import { mutants, type Mutant } from "../system/store/mutants/index.js";
import { sizeOf, sizeText, type Size } from "./scoreboard.js";
import { withBug } from "../system/index.js";

const large = { operations: 500, faults: 20 };
const small = { operations: 20, faults: 5 };
const neededShare = 0.8;
const seedsMax = 100_000;

/** The loads that seeds rotate through. */
const loads = [
  { ratePerS: 50, timeLimitMs: 30_000 },
  { ratePerS: 100, timeLimitMs: 20_000 },
  { ratePerS: 400, timeLimitMs: 10_000 },
] as const;

function processorS(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1e6;
}

function isLarge({ operations, faults }: Size): boolean {
  return operations >= large.operations && faults >= large.faults;
}

/** The size of the run if the violation does not stop it. */
async function sizeUnstopped(plan: Plan, system: System, deterministic: DeterministicSystem): Promise<Size> {
  const run = await simulate({
    ...storedTest(plan, system),
    deterministic,
    live: false,
    invariants: false,
  });
  const operations = run.events.filter((event) => event.type === "invoke").length;
  return { operations, faults: run.faults, nodes: plan.nodes };
}

function isSmall({ operations, faults }: Pick<Size, "operations" | "faults">): boolean {
  return operations <= small.operations && faults <= small.faults;
}

async function shrinkLarge(mutant: Mutant, firstSeed: number, searchMs: number, shrinkMs: number) {
  const system = await systemNamed("store", { settings: withBug("", mutant.id) });
  const deterministic = await deterministicOf(system);
  const beganS = processorS();
  for (let tried = 0; tried < seedsMax && processorS() - beganS < searchMs / 1000; tried += 1) {
    const load = loads[tried % loads.length] ?? loads[0];
    const plan = huntPlan(firstSeed + tried, { system, deterministic, settings: withBug("", mutant.id), ...load });
    if (mostFaults(plan) < large.faults) continue;
    // Skip runs that throw before their load, e.g. because the bug prevents any election.
    const hunted = await simulateAndJudge(plan, system, deterministic).catch(() => null);
    if (hunted?.verdict.valid !== false) continue;
    const atViolation = sizeOf(hunted);
    // Some bugs show at the start of every run. So late in the search, count the unstopped size.
    const goesOn = !isLarge(atViolation) && processorS() - beganS > searchMs / 2000;
    const before = goesOn ? await sizeUnstopped(plan, system, deterministic) : atViolation;
    if (!isLarge(before)) continue;
    const shrinkBeganS = processorS();
    const clockBeganMs = performance.now();
    let smallAfterS: number | null = null;
    const shrunk = await shrink({
      plan,
      system,
      classes: [...new Set(hunted.verdict.violations.map((violation) => violation.class))],
      limitMs: shrinkMs,
      nowMs: () => processorS() * 1000,
      onProgress: (progress) => {
        if (smallAfterS === null && isSmall(progress)) smallAfterS = processorS() - shrinkBeganS;
      },
    });
    if (shrunk === null) throw new Error(`seed ${plan.seed} failed once and not again`);
    const shrinkS = processorS() - shrinkBeganS;
    const clockS = (performance.now() - clockBeganMs) / 1000;
    return {
      /** The run is large only because it goes on after its first violation. */
      goesOn,
      seed: plan.seed,
      before,
      after: sizeOf(shrunk.hunted),
      smallAfterS: smallAfterS as number | null,
      shrinkS,
      clockS,
    };
  }
  return null;
}

/** An upper bound on a plan's faults, for skipping plans that cannot be large. */
function mostFaults({ nemesis }: Plan): number {
  const { triggers = [], scenes = [] } = nemesis.options as unknown as {
    readonly triggers?: readonly { readonly times: number }[];
    readonly scenes?: readonly { readonly steps?: readonly unknown[] }[];
  };
  const struck = triggers.reduce((sum, { times }) => sum + times, 0);
  return nemesis.faults.length + struck + scenes.reduce((sum, { steps }) => sum + (steps?.length ?? 1), 0);
}

async function main(): Promise<number> {
  const text = { type: "string" } as const;
  const { values } = parseArgs({ options: { only: text, seed: text, "search-time": text, "shrink-time": text } });
  const firstSeed = Number(values.seed ?? Math.floor(Math.random() * 2 ** 31));
  if (!Number.isSafeInteger(firstSeed) || firstSeed < 0 || firstSeed >= 2 ** 31)
    throw new Error("--seed: expected a whole number below 2^31");
  const searchMs = parseDuration(values["search-time"] ?? "60s", "--search-time");
  const shrinkMs = parseDuration(values["shrink-time"] ?? "30s", "--shrink-time");
  const only = values.only?.split(",");
  const unknown = only?.filter((id) => !mutants.has(id)) ?? [];
  if (unknown.length > 0) throw new Error(`no mutant is called ${unknown.join(", ")}`);
  const chosen = [...mutants.values()].filter(({ id, kind }) =>
    only === undefined ? kind === "must" : only.includes(id),
  );
  process.stdout.write(
    `from seed ${firstSeed}; sizes are operations, faults, nodes; *: with what came after the violation\n`,
  );
  process.stdout.write("| id | seed | before | after | core-s until small | core-s until the end | s by the clock |\n");
  process.stdout.write("| --- | --- | --- | --- | --- | --- | --- |\n");
  let reached = 0;
  let without = 0;
  for (const [at, mutant] of chosen.entries()) {
    const outcome = await shrinkLarge(mutant, firstSeed + at * seedsMax, searchMs, shrinkMs);
    if (outcome === null) {
      without += 1;
      process.stdout.write(`| ${mutant.id} | no such run in ${searchMs / 1000} core-s | | | | | |\n`);
      continue;
    }
    const { goesOn, seed, before, after, smallAfterS, shrinkS, clockS } = outcome;
    if (isSmall(after)) reached += 1;
    const cells = [
      mutant.id,
      String(seed),
      sizeText(before) + (goesOn ? " *" : ""),
      sizeText(after),
      smallAfterS?.toFixed(1) ?? "never",
      shrinkS.toFixed(1),
      clockS.toFixed(1),
    ];
    process.stdout.write(`| ${cells.join(" | ")} |\n`);
  }
  process.stdout.write(
    `${reached} of ${chosen.length} became at most ${small.operations} operations and ${small.faults} faults` +
      `${without === 0 ? "" : `; ${without} had no run that was large enough`}\n`,
  );
  return reached >= neededShare * chosen.length ? 0 : 1;
}

process.exitCode = await main();
