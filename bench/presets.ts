// Counts how often a preset finds each mutant in the simulation, beside an earlier checkout, and prints Markdown. A change
// of the generator gives each seed other faults, so only such counts can tell whether a preset has become weaker.
import { appendFileSync, existsSync, mkdirSync, readFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { messageOf, packageInfo } from "../common/index.js";
import type * as Simulation from "../extensions/simulation/run/simulate-and-judge.js";
import type * as Plans from "../plan/index.js";

const help = `Usage: npm run bench -- presets --before DIR [options]

Simulates 30 s at 50 operations a second for each mutant and each seed, which takes about a second each.

  --before DIR     a checkout of the earlier commit, after npm ci
  --nemesis NAMES  the faults, as in minos run (default: standard)
  --nodes N        the size of the cluster (default: 6)
  --seeds N        takes the seeds from 1 to N (default: 20)
  --only A,B       the mutants; none is the correct store (default: all, and none)
  --builds A,B     which checkouts run (default: before,now)
  --results FILE   gets a line for each run. Runs that it has already are not repeated (default: a new file in .cache/)`;

const { root } = packageInfo();
const { values: flags } = parseArgs({
  options: {
    before: { type: "string" },
    nemesis: { type: "string", default: "standard" },
    nodes: { type: "string", default: "6" },
    seeds: { type: "string", default: "20" },
    only: { type: "string" },
    builds: { type: "string", default: "before,now" },
    results: { type: "string", default: join(root, ".cache", `presets-${Date.now()}.jsonl`) },
    help: { type: "boolean", default: false },
  },
});
if (flags.help || flags.before === undefined) {
  console.log(help);
  process.exit(flags.help ? 0 : 254);
}

interface Result {
  /** The build, the faults, the size, the mutant and the seed. */
  readonly key: string;
  /** Null if the run came to no verdict, as when a mutant ends during its boot. */
  readonly valid: boolean | "unknown" | null;
  readonly summary: string;
}

async function simulate(checkout: string, mutant: string, seed: number): Promise<Omit<Result, "key">> {
  const plans = (await import(join(checkout, "plan", "index.ts"))) as typeof Plans;
  const simulation = join(checkout, "extensions/simulation/run/simulate-and-judge.ts");
  const { simulateAndJudge } = (await import(simulation)) as typeof Simulation;
  const load = { time_limit_ms: 30_000, rate_per_s: 50 };
  const options = { on: "simulation", nemesis: flags.nemesis, nodes: Number(flags.nodes), seed, ...load };
  const { plan, system } = await plans.prepareRun({
    flags: { ...options, ...(mutant !== "none" && { mutant }) },
    file: null,
  });

  return simulateAndJudge(plan, system).then(
    ({ verdict: { valid, summary } }) => ({ valid, summary }),
    (error: unknown) => ({ valid: null, summary: messageOf(error) }),
  );
}

const storedLines = existsSync(flags.results) ? readFileSync(flags.results, "utf8").split("\n").filter(Boolean) : [];
const stored = new Map(storedLines.map((line) => JSON.parse(line) as Result).map((result) => [result.key, result]));
mkdirSync(dirname(flags.results), { recursive: true });

async function resultsOf(build: string, mutant: string): Promise<readonly Result[]> {
  const checkout = build === "before" ? resolve(flags.before ?? "") : root;
  const results: Result[] = [];

  for (let seed = 1; seed <= Number(flags.seeds); seed += 1) {
    const key = [build, flags.nemesis, flags.nodes, mutant, seed].join(" ");
    const result = stored.get(key) ?? { key, ...(await simulate(checkout, mutant, seed)) };
    if (!stored.has(key)) appendFileSync(flags.results, `${JSON.stringify(result)}\n`);
    results.push(result);
  }
  return results;
}

/** The number of runs with a violation, and that of the runs without a verdict if there are any. */
function cellOf(results: readonly Result[]): string {
  const found = results.filter(({ valid }) => valid === false).length;
  const undecided = results.filter(({ valid }) => typeof valid !== "boolean").length;
  return undecided === 0 ? String(found) : `${found} (${undecided} undecided)`;
}

const printRow = (cells: readonly string[]): void => console.log(`| ${cells.join(" | ")} |`);

// Only the mutants that the earlier checkout has can be compared.
const catalogue = resolve(flags.before, "system", "store", "mutants", "index.ts");
const { mutants } = (await import(catalogue)) as { readonly mutants: ReadonlyMap<string, unknown> };
const totals = new Map<string, Result[]>(flags.builds.split(",").map((build) => [build, []]));

printRow(["mutant", ...totals.keys()]);
printRow(["---", ...[...totals].map(() => "--:")]);
for (const mutant of flags.only?.split(",") ?? ["none", ...mutants.keys()]) {
  const cells = [mutant];
  for (const [build, total] of totals) {
    const results = await resultsOf(build, mutant);
    total.push(...results);
    cells.push(cellOf(results));
  }
  printRow(cells);
}
printRow(["in all", ...[...totals.values()].map(cellOf)]);
