// The parts that the test commands consist of. A part prints its failures and returns its tally.
import { execFileSync, spawn, type ChildProcess, type SpawnOptions } from "node:child_process";
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { delimiter, dirname, relative, resolve } from "node:path";
import manifest from "../../package.json" with { type: "json" };
import type { Project } from "./kinds.js";
import { selects } from "./owners.js";
import { sumOf, tallyOfCheck, type Tally } from "./tally.js";

type Environment = Readonly<Record<string, string>>;

/** Runs a shell command as one test. Its output is shown only if it fails. */
async function check(name: string, command: string, environment: Environment = {}): Promise<Tally> {
  const child = spawn(command, {
    shell: true,
    stdio: ["ignore", "pipe", "pipe"],
    env: { ...process.env, ...environment },
  });
  const output: Buffer[] = [];
  for (const stream of [child.stdout, child.stderr]) stream.on("data", (bytes: Buffer) => output.push(bytes));
  const isGood = (await new Promise((done) => child.once("close", done))) === 0;
  if (!isGood) console.log(`${name} FAILED: ${command}\n${Buffer.concat(output).toString()}`);
  return tallyOfCheck(name, isGood);
}

/** Unit tests run only the viewer and the store from dist/. All other tests also run the command. */
export const build = (isWhole: boolean): Promise<Tally> =>
  check("build", isWhole ? "npm run --silent build" : "npm run --silent build:viewer && npm run --silent build:system");

/** Checks the sources. They go on after a failure, so that one run shows everything. */
export async function checkSources(): Promise<Tally> {
  // The compiler is a Go program. It ends soon, so collecting its garbage often is wasted work.
  const rareCollections = { GOGC: "400" };
  return sumOf([
    await check("format", "oxfmt --check"),
    // Several checkers repeat much of each other's work.
    await check("types", "tsc --checkers 1 && tsc --checkers 1 -p reports/viewer", rareCollections),
    await check("lint", "oxlint --type-aware", rareCollections),
    await check("scripts", "sh tools/check-scripts.sh"),
    await check("import rules", "tsx tools/check-imports.ts"),
    await check("terms", "tsx tools/check-terms.ts"),
  ]);
}

/** Where the tallies go, with the time of each file. */
export const tallyFolder = ".cache/tests";

export interface TestOptions {
  /** Only the files that one of these files, folders or owners selects. Default: all files of the project. */
  readonly paths?: readonly string[];
  readonly environment?: Environment;
  /** The folder that gets the tally of these tests. Default: `tallyFolder`. */
  readonly folder?: string;
  /** Whether the tests get only the processor time that nothing else wants. */
  readonly hasLowPriority?: boolean;
}

/** Runs its arguments at the lowest priority. `nice` counts only within a session, so the session needs that priority too. */
const atLowPriority = '[ ! -w /proc/self/autogroup ] || echo 19 >/proc/self/autogroup; exec nice -n 19 "$@"';

const livingSessions = new Set<ChildProcess>();

/** Passes the signals that end this process on to the tests, which the terminal does not reach in their own sessions. */
export function forwardSignals(): void {
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) {
    process.once(signal, () => {
      for (const { pid } of livingSessions) if (pid !== undefined) process.kill(-pid, signal);
      process.kill(process.pid, signal);
    });
  }
}

/**
 * Starts a program in a session of its own. Linux first divides the processors among sessions (see "autogroup" in
 * sched(7)), and each node has one. In a common session, the runners of all tests together would get the share of one node.
 */
function spawnInOwnSession([program = "", ...args]: readonly string[], options: SpawnOptions): ChildProcess {
  const child = spawn(program, args, { ...options, detached: true });

  livingSessions.add(child);
  child.once("exit", () => livingSessions.delete(child));
  return child;
}

/** Runs vitest with `args`, and keeps its tally under `name`. A crash of vitest is a failure, never silence. */
async function runVitest(name: string, args: readonly string[], options: TestOptions = {}): Promise<Tally> {
  const file = resolve(options.folder ?? tallyFolder, `${name}.json`);
  mkdirSync(dirname(file), { recursive: true });
  rmSync(file, { force: true });

  const wrapper = options.hasLowPriority ? ["sh", "-c", atLowPriority, "sh"] : [];
  const child = spawnInOwnSession([...wrapper, "vitest", "run", "--reporter", "./tools/tests/reporter.ts", ...args], {
    stdio: ["ignore", "inherit", "inherit"],
    env: { ...process.env, ...options.environment, MINOS_BUILT: "1", MINOS_TALLY: file },
  });
  const code = await new Promise((done) => child.once("close", done));

  if (!existsSync(file)) return tallyOfCheck(`${name}: vitest ended without a result; see above`, false);
  const tally = JSON.parse(readFileSync(file, "utf8")) as Tally;
  if (code === 0 || tally.failed.length > 0) return tally;
  return { ...tally, failed: [`${name}: vitest failed outside of its tests; see above`] };
}

/** Asks vitest for the files of `projects`, and returns those that `paths` select, or all if `paths` is empty. */
export function listFiles(projects: readonly Project[], paths: readonly string[]): readonly string[] {
  const filters = projects.flatMap((project) => ["--project", project]);
  const output = execFileSync("vitest", ["list", ...filters, "--filesOnly", "--json"], { encoding: "utf8" });
  const entries = JSON.parse(output) as readonly { readonly file: string }[];

  // The filters of vitest match anywhere in a path, so `system` would select far more than that folder.
  const files = entries.map(({ file }) => relative(".", file)).toSorted();
  return paths.length === 0 ? files : files.filter((file) => paths.some((path) => selects(path, file)));
}

/** Runs the tests of one project in one vitest. */
export async function testProject(project: Project, options: TestOptions = {}): Promise<Tally> {
  const { paths = [] } = options;
  if (paths.length === 0) return runVitest(project, ["--project", project], options);

  const files = listFiles([project], paths);
  return files.length === 0 ? sumOf([]) : runVitest(project, ["--project", project, ...files], options);
}

/** Runs these files one after another. */
export function testFiles(name: string, files: readonly string[]): Promise<Tally> {
  const args = files.map((file) => resolve(file));
  return runVitest(name, args, { folder: `${tallyFolder}/jobs`, environment: { MINOS_TEST_PROGRESS: "0" } });
}

/** Runs one local cluster and the day's unit tests with this release of npm's package `node`. */
async function testRelease(release: string): Promise<Tally> {
  const folder = `.cache/node-${release}`;
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder, { recursive: true });
  // The package's install script fetches the program for this platform.
  writeFileSync(`${folder}/package.json`, JSON.stringify({ allowScripts: { node: true } }));
  const bin = `${folder}/node_modules/.bin`;
  const install = `npm install --prefix ${folder} --no-audit --no-fund node@${release} && ${bin}/node --version`;
  const environment = { PATH: `${resolve(bin)}${delimiter}${process.env["PATH"]}`, MINOS_NIGHTLY: "0" };
  const run = `node dist/cli/main.js run --plan tools/tests/release-run.yaml --results ${folder}/results`;
  const tallies = [await check("install", install)];
  if (tallies[0]?.passed === 1)
    tallies.push(
      await check("a local run", run, environment),
      await testProject("unit", { environment, folder, hasLowPriority: true }),
    );
  const { passed, failed, skipped } = sumOf(tallies);
  const named = (name: string): string => `${name} (Node.js ${release})`;
  return { passed, failed: failed.map(named), skipped: skipped.map(named) };
}

/** Tries the oldest release of Node.js that package.json allows, and the newest. */
export async function testReleases(): Promise<Tally> {
  const oldest = manifest.engines.node.replace(">=", "");
  return sumOf([await testRelease(oldest), await testRelease("latest")]);
}
