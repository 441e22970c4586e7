// Runs the real tests in jobs, mostly side by side. Each job has a vitest of its own, so a crash loses only its files, and
// a failure is printed as soon as its job has ended.
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { kindOf, type Kind } from "./kinds.js";
import { listFiles, tallyFolder, testFiles } from "./parts.js";
import { runSideBySide } from "./side-by-side.js";
import { slowestFirst, sumOf, type Tally } from "./tally.js";

/**
 * The jobs with one of these files run alone. Kubernetes, Kafka and MongoDB need more than a core for minutes: beside
 * other jobs, Kafka took over a minute to boot. The commands of the pages have the budgets and limits of a user whose
 * machine is idle, and so does the example of power cuts, whose cuts can all miss their bug on a busy one.
 * Only the parts `unit` and `releases` run beside these jobs.
 */
const exclusiveFiles = [
  /^extensions\/kubernetes\/.*\.docker\./,
  /\/kubernetes\.docker\./,
  /^system\/(?:kafka|mongodb)\/.*\.systems\./,
  /\/only-docker\./,
  /^test\/power-cut\./,
  /\/pages\/.*\.nightly\./,
];

const isExclusive = (file: string): boolean => exclusiveFiles.some((pattern) => pattern.test(file));

/** A new vitest needs about ten seconds of a processor to load the sources, which is more than many a file's tests need. */
const filesPerJobAtNight = 5;

/** At night, a job is a few neighbouring files of one kind. An exclusive file must not keep its neighbours exclusive too. */
function jobAtNight(file: string, _index: number, files: readonly string[]): string {
  if (isExclusive(file)) return file;

  const peers = files.filter((other) => kindOf(other) === kindOf(file) && !isExclusive(other));
  const number = 1 + Math.floor(peers.indexOf(file) / filesPerJobAtNight);
  return `${kindOf(file)}-${number}`;
}

/** The files that lie directly in test/ take minutes together, so by day they are dealt out to this many jobs. */
const jobsOfTestFolder = 3;

/** By day, most files take seconds. So a job is a whole top-level folder, or a folder in test/ or in extensions/. */
function jobByDay(file: string, index: number): string {
  if (dirname(file) === "test") return `test-${1 + (index % jobsOfTestFolder)}`;
  return /^(?:test\/|extensions\/)?[^/]+/.exec(file)?.[0] ?? file;
}

/** The sorts of files that tend to take longest start first, so that the tests do not end with one job alone. */
function rankOf(file: string): number {
  if (/\.(docker|systems)\.|\/(?:main-path\.|disarmed-)/.test(file)) return 0;
  return file.includes(".e2e.") ? 1 : 2;
}

/** Runs the files of the real `kinds` that `paths` select, or all of them if `paths` is empty. */
export async function testRealKinds(
  kinds: readonly Kind[],
  paths: readonly string[],
  isNight: boolean,
): Promise<Tally> {
  const jobOf: typeof jobAtNight = isNight ? jobAtNight : jobByDay;
  const files = listFiles(kinds, paths).toSorted((file, other) => rankOf(file) - rankOf(other));
  const jobOfEach = files.map(jobOf);
  const jobs = [...new Set(jobOfEach)];
  const filesOf = (job: string) => files.filter((_file, index) => jobOfEach[index] === job);
  const describe = (job: string) => (isNight && !isExclusive(job) ? `${job} (from ${filesOf(job)[0]})` : job);
  const running = new Set<string>();
  const tallies: Tally[] = [];

  const showProgress = (): void =>
    console.log(
      `  ${tallies.length} of ${jobs.length} jobs of real tests; now ${[...running].map(describe).join(", ")}`,
    );
  const timer = setInterval(showProgress, isNight ? 120_000 : 20_000);

  const runJob = async (job: string): Promise<void> => {
    running.add(job);
    tallies.push(await testFiles(job, filesOf(job)));
    running.delete(job);
  };

  await runSideBySide(jobs, { run: runJob, isExclusive: (job) => filesOf(job).some(isExclusive) });
  clearInterval(timer);

  const times = tallies.flatMap(({ tookMsByFile = {} }) => Object.entries(tookMsByFile));
  const tally = { ...sumOf(tallies), tookMsByFile: slowestFirst(times) };
  mkdirSync(tallyFolder, { recursive: true });
  writeFileSync(`${tallyFolder}/real.json`, JSON.stringify(tally, null, 2));
  return tally;
}
