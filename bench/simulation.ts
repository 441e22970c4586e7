// Measures the speed of the simulation: `npm run bench -- simulation`. `--write` updates
// bench/RESULTS.md. Five nodes and ten clients run under the hunt's overlapping faults, with the hunt's checks.
import { execFileSync } from "node:child_process";
import { cpus } from "node:os";
import { parseArgs } from "node:util";
import { build } from "esbuild";
import type { HuntBase } from "../extensions/simulation/hunt/hunt-plan.js";
import type { Plan } from "../run/index.js";
import { packageInfo } from "../common/index.js";
import { machine, writePart } from "./results.js";

// Measure the built code that users run, not the loader's version of the sources.
const built = `${packageInfo().root}/dist/chunks/bench-simulation.js`;
const parts = `
  import "./extensions/install.js";
  export * from "./plan/index.js";
  export * from "./extensions/simulation/systems.js";
  export * from "./extensions/simulation/hunt/hunt-plan.js";
  export * from "./extensions/simulation/run/simulate.js";
  export * from "./extensions/simulation/run/simulate-and-judge.js";`;
await build({
  stdin: { contents: parts, resolveDir: packageInfo().root },
  outfile: built,
  bundle: true,
  packages: "external",
  platform: "node",
  format: "esm",
});
const { deterministicOf, huntPlan, simulate, simulateAndJudge, storedTest, systemNamed } = (await import(
  built
)) as typeof import("../plan/index.js") &
  typeof import("../extensions/simulation/systems.js") &
  typeof import("../extensions/simulation/hunt/hunt-plan.js") &
  typeof import("../extensions/simulation/run/simulate.js") &
  typeof import("../extensions/simulation/run/simulate-and-judge.js");

const { values: flags } = parseArgs({
  options: {
    seeds: { type: "string", default: "60" },
    only: { type: "string" },
    write: { type: "boolean", default: false },
  },
});
const seeds = Number(flags.seeds);

interface Load {
  readonly name: string;
  readonly ratePerS: number;
  readonly timeLimitMs: number;
  readonly concurrency: number;
  readonly faults: boolean;
}

const loads: readonly Load[] = [
  { name: "100 operations/s", ratePerS: 100, timeLimitMs: 60_000, concurrency: 10, faults: true },
  { name: "10 operations/s", ratePerS: 10, timeLimitMs: 60_000, concurrency: 10, faults: true },
  { name: "full load", ratePerS: 1_000_000, timeLimitMs: 500, concurrency: 1000, faults: false },
];

interface Figures {
  simulatedMs: number;
  processorMs: number;
  operations: number;
  events: number;
  messages: number;
}

const allChecks = "live verdict, invariants and the final check of all";
const whileItRuns = "live verdict and invariants";
const checkKinds = [allChecks, whileItRuns, "live verdict", "nothing"] as const;
type Checked = (typeof checkKinds)[number];

function planOf(seed: number, load: Load, base: Omit<HuntBase, "timeLimitMs" | "ratePerS">): Plan {
  const { ratePerS, timeLimitMs, concurrency } = load;
  // A seed's faults depend on its groups, so `measure` takes only seeds with one group of five.
  const plan = huntPlan(seed, { ...base, settings: "spares=0", timeLimitMs, ratePerS });
  const nemesis = load.faults ? plan.nemesis : ({ name: "none", type: "trials", options: {}, trials: [] } as const);
  return { ...plan, nodes: 5, replication: 5, concurrency, keys: load.faults ? plan.keys : 100, nemesis };
}

/** With fewer runs, the JIT takes much of the time. A real hunt soon passes this number. */
const warmUpRuns = 30;
/** At full load a run has as many operations as ten of the others. */
const warmUpRunsOf = (load: Load): number => (load.faults ? warmUpRuns : 6);

async function measure(load: Load, checked: Checked, runs: number): Promise<Figures> {
  const system = await systemNamed("store");
  const deterministic = await deterministicOf(system);
  const base = { system, deterministic };
  const sum: Figures = { simulatedMs: 0, processorMs: 0, operations: 0, events: 0, messages: 0 };
  let counted = 0;
  for (let seed = 1; counted < runs; seed += 1) {
    if (
      huntPlan(seed, { ...base, settings: "spares=0", timeLimitMs: load.timeLimitMs, ratePerS: load.ratePerS })
        .nodes !== 5
    )
      continue;
    counted += 1;
    const plan = planOf(seed, load, base);
    const began = process.cpuUsage();
    const run =
      checked === allChecks
        ? (await simulateAndJudge(plan, system, deterministic)).run
        : await simulate({
            ...storedTest(plan, system),
            deterministic,
            invariants: checked === whileItRuns,
            live: checked !== "nothing",
          });
    const { user, system: kernel } = process.cpuUsage(began);
    sum.processorMs += (user + kernel) / 1000;
    sum.simulatedMs += run.simulatedMs;
    sum.operations += run.events.filter(({ type }) => type === "ok").length;
    sum.events += run.counts.events;
    sum.messages += run.counts.messages;
  }
  return sum;
}

const lines: string[] = [];
const print = (line: string): void => {
  lines.push(line);
  console.log(line);
};

const perS = (amount: number, { processorMs }: Figures): string =>
  Math.round((amount / processorMs) * 1000).toLocaleString("en-US");

print("## Simulation\n");
print(
  `Command: \`npm run bench -- simulation\`; ${seeds} seeds after ${warmUpRuns} to warm up. Machine: ${machine()}. Five nodes; ten clients under the hunt's overlapping faults, ` +
    "1000 without faults at full load. All figures are per second of processor time on one thread.\n",
);
print("| load | checked | simulated seconds | operations | messages | events |");
print("| --- | --- | --: | --: | --: | --: |");
for (const load of loads) {
  if (flags.only !== undefined && !load.name.startsWith(flags.only)) continue;
  for (const checked of checkKinds) await measure(load, checked, warmUpRunsOf(load));
  for (const checked of checkKinds) {
    const sum = await measure(load, checked, seeds);
    const cells = [sum.simulatedMs / 1000, sum.operations, sum.messages, sum.events].map((amount) => perS(amount, sum));
    print(`| ${load.name} | ${checked} | ${cells.join(" | ")} |`);
  }
}
/** Counts the runs of a 30 s hunt. Pinning also keeps the garbage collector on these cores. */
function runsOfHunt(threads: number, processors: readonly number[]): number {
  const args = `hunt --seed 1 --budget 30s --keep-going --parallel ${threads} --json`.split(" ");
  const program = [process.execPath, `${packageInfo().root}/dist/cli/main.js`, ...args];
  const text = execFileSync("taskset", ["-c", processors.join(","), ...program], {
    stdio: ["ignore", "pipe", "ignore"],
  });
  const report: unknown = JSON.parse(text.toString());
  if (typeof report === "object" && report !== null && "runs" in report && typeof report.runs === "number")
    return report.runs;
  throw new Error("the hunt did not report its number of runs");
}

if (flags.only === undefined && cpus().length > 1 && process.platform === "linux") {
  const rounds = [1, 2, 3].map(() => [runsOfHunt(1, [0]), runsOfHunt(2, [0, 1])] as const);
  const ratios = rounds.map(([one, two]) => two / one).toSorted((left, right) => left - right);
  print(
    `\nA hunt with two threads on two processors makes ${ratios[1]?.toFixed(2)} times as many runs as one thread on one processor ` +
      `(median of three pairs in turn, ${ratios.map((ratio) => ratio.toFixed(2)).join(", ")}; ` +
      "`minos hunt --budget 30s --keep-going`, pinned with `taskset`).",
  );
}
if (flags.write) await writePart("simulation", lines.join("\n"));
