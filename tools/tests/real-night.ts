// Runs the real tests of the night in jobs, mostly side by side. Each job has a vitest of its own, so a crash loses only its
// files, and a failure is printed as soon as its job has ended.
import { execFileSync } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, relative } from "node:path";
import type { Kind } from "./kinds.js";
import { tallyFolder, testFiles } from "./parts.js";
import { runSideBySide } from "./side-by-side.js";
import { slowestFirst, sumOf, type Tally } from "./tally.js";

const progressEveryMs = 120_000;

/**
 * The jobs whose paths begin with one of these texts run alone. Kubernetes, Kafka and MongoDB need more than a core for
 * minutes: beside other jobs, Kafka took over a minute to boot. The commands of the pages have the budgets and limits
 * of a user whose machine is idle. Only the parts `unit` and `releases` run beside these jobs.
 */
const exclusivePaths = [
  "kubernetes",
  "system/kafka",
  "system/mongodb",
  "test/kubernetes.",
  "test/only-docker.",
  "test/pages/",
];

const isExclusive = (job: string): boolean => exclusivePaths.some((path) => job.startsWith(path));

/** Asks vitest for the files of `kinds` below `paths`, and returns their relative paths. */
function listFiles(kinds: readonly Kind[], paths: readonly string[]): readonly string[] {
  const projects = kinds.flatMap((kind) => ["--project", kind]);
  const output = execFileSync("vitest", ["list", ...paths, ...projects, "--filesOnly", "--json"], { encoding: "utf8" });
  const entries = JSON.parse(output) as readonly { readonly file: string }[];
  return entries.map(({ file }) => relative(".", file)).toSorted();
}

/**
 * The files of a source folder form one job, because they load the same modules, which takes longer than many of their
 * tests. The files below test/ run the built command, mostly for minutes, so each of them is a job.
 */
const jobOf = (file: string): string => (file.startsWith("test/") ? file : dirname(file));

/** The sorts of files that tend to take longest start first, so that the night does not end with one job alone. */
function rankOf(file: string): number {
  if (/\.(docker|systems)\./.test(file)) return 0;
  return file.includes(".e2e.") ? 1 : 2;
}

/** Runs the files of the real `kinds` below `paths`, or all of them if `paths` is empty. */
export async function testRealKinds(kinds: readonly Kind[], paths: readonly string[]): Promise<Tally> {
  const files = listFiles(kinds, paths).toSorted((file, other) => rankOf(file) - rankOf(other));
  const jobs = [...new Set(files.map(jobOf))];
  const running = new Set<string>();
  const tallies: Tally[] = [];

  const showProgress = (): void =>
    console.log(`  ${tallies.length} of ${jobs.length} jobs of real tests; now ${[...running].join(", ")}`);
  const timer = setInterval(showProgress, progressEveryMs);

  const runJob = async (job: string): Promise<void> => {
    const ownFiles = files.filter((file) => jobOf(file) === job);
    running.add(job);
    tallies.push(await testFiles(job, ownFiles));
    running.delete(job);
  };

  await runSideBySide(jobs, { run: runJob, isExclusive });
  clearInterval(timer);

  const times = tallies.flatMap(({ tookMsByFile = {} }) => Object.entries(tookMsByFile));
  const tally = { ...sumOf(tallies), tookMsByFile: slowestFirst(times) };
  mkdirSync(tallyFolder, { recursive: true });
  writeFileSync(`${tallyFolder}/real.json`, JSON.stringify(tally, null, 2));
  return tally;
}
