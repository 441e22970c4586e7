// `npm run systems`: measures the real systems of this machine, and writes bench/SYSTEMS.md.
import { execFile } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Command } from "commander";
import "../../extensions/install.js";
import { parseSeeds } from "../../campaign/index.js";
import { systemNamed } from "../../plan/index.js";
import type { Plan } from "../../run/index.js";
import type { Verdict } from "../../checker/index.js";
import { messageOf } from "../../common/index.js";
import { adviceToInstall, catalogue, installedReleases, type CatalogueEntry } from "../../system/index.js";
import { machineName } from "../real-rates.js";
import { experimentsOf, type Experiment } from "./experiments.js";
import { describedWithDefaults } from "./faults.js";
import { resultsPage } from "./pages.js";
import type { PowerCutRow } from "./power-cuts.js";
import { keepResult, nameOf, readResults, argsOf, type RunFigures, type Subject } from "./results.js";

/** Twelve long runs make an hour. Each seed draws another schedule. */
const defaultSeeds = { runs: "1..10", docker: "1..3", upgrades: "1..3", long: "1..12", power: "1" };
const longFlags = ["--nemesis all", "--time-limit 5m", "--rate 40"];

async function subjectsOf(entry: CatalogueEntry): Promise<readonly Subject[]> {
  const installed = (await installedReleases(entry)).map(({ version }) => version);
  const newest = installed.toSorted((one, other) => one.localeCompare(other, "en", { numeric: true })).slice(-1);
  const isInstalled = (version: string): boolean => {
    if (installed.includes(version)) return true;
    console.error(`left out: ${entry.name} ${version} is not installed; ${adviceToInstall(entry, version)}`);
    return false;
  };
  const rows = (
    table: Subject["table"],
    defaultVersions: readonly string[],
    { versions = defaultVersions, ...rest }: Experiment,
  ) =>
    versions
      .filter(isInstalled)
      .map((version): Subject => ({ table, system: entry.name, version, flags: [], ...rest }));
  if (installed.length === 0) console.error(`left out: ${entry.name} is not installed`);
  const { experiments, upgrades = [], durability } = experimentsOf(entry);
  const [strongest] = experiments;
  const safest = durability.slice(0, 1);
  const lossy = durability.slice(1);
  // The preset `all` needs three nodes, and takes all of them down.
  const { needsSurvivor = false, defaults } = await describedWithDefaults(entry);
  const takesAll = !needsSurvivor && defaults?.nodes !== 1;
  const control = { claim: "control: flushed before each cut", flags: ["--cuts 5", "--control"] };
  return [
    ...experiments.flatMap((one) => rows("runs", installed, one)),
    ...rows("docker", newest, { ...strongest, flags: ["--on docker"] }),
    ...upgrades.flatMap(([first, ...steps]) => {
      const upgrade = { ...strongest, versions: [first], flags: [`--upgrade-to ${steps.join(",")}`] };
      return steps.every(isInstalled) ? rows("upgrades", [], upgrade) : [];
    }),
    ...safest.flatMap((one) =>
      rows("long", takesAll ? newest : [], {
        ...one,
        claim: `${strongest.claim}; ${one.claim}`,
        flags: longFlags,
      }),
    ),
    ...safest.flatMap((one) => rows("power", newest, { ...one, flags: [`--cuts ${options.cuts}`] })),
    // Where a loss is expected, few cuts show it. The control shows whether they were its cause.
    ...lossy.flatMap((one) => rows("power", newest, { ...one, flags: ["--cuts 5"] })),
    ...lossy.flatMap((one) => rows("power", newest, { ...one, ...control })),
  ];
}

/** Runs Node.js and parses what it prints. A verdict's exit code is not a failure. */
function documentOf<T>(args: readonly string[]): Promise<T> {
  return new Promise<string>((resolve, reject) => {
    execFile(process.execPath, args, { maxBuffer: 1 << 28 }, (error, out, err) => {
      if (out !== "" && (error === null || error.code === 1 || error.code === 2)) resolve(out);
      else reject(new Error(`${out}${err.slice(-2_000)}`));
    });
  }).then((text) => JSON.parse(text) as T);
}

/** An upgrade takes its own time, whatever the time limit is. */
function lastFaultS(directory: string): number {
  const last = readFileSync(join(directory, "faults.jsonl"), "utf8").split("\n").findLast(Boolean);
  return last === undefined ? 0 : Math.floor((JSON.parse(last) as { readonly time: number }).time / 1e9);
}

async function measureRun(args: readonly string[]): Promise<RunFigures> {
  const beganMs = performance.now();
  const command = ["dist/cli/main.js", "run", ...args, "--json"];
  const { valid, violations, unknown, counts, strength, directory } = await documentOf<
    Verdict & { readonly directory: string }
  >(command);
  const plan = JSON.parse(readFileSync(join(directory, "plan.json"), "utf8")) as Plan;
  const found = violations.map((one) => ({
    class: one.counterexample?.name ?? one.class,
    source: one.documented?.source ?? null,
  }));
  if (valid !== true) console.error(`see ${directory}`);
  return {
    valid,
    tookS: Math.round((performance.now() - beganMs) / 1000),
    loadS: plan.upgrade_to === undefined ? plan.time_limit_ms / 1000 : lastFaultS(directory),
    operations: counts.operations,
    confirmedFaults: strength.find(({ id }) => id === "confirmed_faults")?.value ?? 0,
    found: [...new Map(found.map((one) => [JSON.stringify(one), one])).values()],
    message: violations[0]?.message ?? unknown[0]?.message ?? null,
  };
}

/** A run that did not boot must stay in its row, or the row would look better than it is. */
function crashedRun(error: unknown): RunFigures {
  console.error(messageOf(error));
  process.exitCode = 1;
  const message = "Minos ended with an error, without a verdict";
  return { valid: "unknown", tookS: 0, loadS: 0, operations: 0, confirmedFaults: 0, found: [], message };
}

async function measure(subject: Subject, seed: number): Promise<void> {
  const args = [...argsOf(subject), "--seed", String(seed)];
  const figures =
    subject.table === "power"
      ? await documentOf<PowerCutRow>(["--import", "tsx", "tools/systems/power-cuts.ts", ...args]).then(
          (cuts) => ({ cuts }),
          (error: unknown) => ({ run: crashedRun(error) }),
        )
      : { run: await measureRun(args).catch(crashedRun) };
  keepResult({ ...subject, seed, date: new Date().toISOString().slice(0, 10), machine: machineName(), ...figures });
  writeFileSync("bench/SYSTEMS.md", resultsPage());
  console.log(`${nameOf(subject)} --seed ${seed}: ${JSON.stringify(figures)}`);
}

const program = new Command("npm run systems --")
  .description("measure the real systems and write bench/SYSTEMS.md; all rows take many hours, power cuts need root")
  .argument("[pattern]", "only the rows that match this regular expression")
  .option("--list", "print the rows, and measure nothing")
  .option("--seeds <seeds>", "such as 1..3 (default: 10 seeds, 3 on docker and for upgrades, 12 for long runs)")
  .option("--cuts <n>", "the power cuts of a row that expects no loss", "50")
  .option("--resume", "leave out the seeds that have a result; without it, a repeat is added to its row")
  .option("--parallel <n>", "runs at once", "1")
  .parse();
const options = program.opts<{ list?: true; seeds?: string; cuts: string; resume?: true; parallel: string }>();
if (!/^[1-9]\d?$/.test(options.parallel)) program.error("--parallel: expected a number from 1 to 99");
if (!/^[1-9]\d{0,2}$/.test(options.cuts)) program.error("--cuts: expected a number from 1 to 999");

const { version } = await systemNamed("store");
const store: Subject = {
  table: "power",
  system: "store",
  version,
  settings: "",
  claim: "durable",
  flags: [`--cuts ${options.cuts}`],
};
const all = [store, ...(await Promise.all((await catalogue()).map(subjectsOf))).flat()];
const subjects = all.filter((one) => new RegExp(program.args[0] ?? "").test(nameOf(one)));
if (subjects.length === 0) program.error("no row matches; --list prints all rows");

const known = options.resume ? readResults() : [];
const waiting = subjects
  .flatMap((subject) => parseSeeds(options.seeds ?? defaultSeeds[subject.table]).map((seed) => ({ subject, seed })))
  .filter(({ subject, seed }) => !known.some((one) => nameOf(one) === nameOf(subject) && one.seed === seed))
  // An interrupted measurement then has some seeds of every row.
  .toSorted((one, other) => one.seed - other.seed);

async function work(): Promise<void> {
  for (let next = waiting.shift(); next !== undefined; next = waiting.shift()) {
    const title = `${nameOf(next.subject)} --seed ${next.seed}`;
    console.error(`started: ${title} (${waiting.length} more)`);
    await measure(next.subject, next.seed).catch((error: unknown) => {
      console.error(`FAILED: ${title}: ${messageOf(error)}`);
      process.exitCode = 1;
    });
  }
}

if (options.list) console.log(subjects.map(nameOf).join("\n"));
else await Promise.all(Array.from({ length: Number(options.parallel) }, work));
