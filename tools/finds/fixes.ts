// `npm run bench -- fixes`: measures the time from the first violation of a hunt to a green `minos ci` on the fixed code.
import { cpSync, mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { Command } from "commander";
import { packageInfo } from "../../common/index.js";
import { table } from "../table.js";
import { Commands, isRunWithViolation, reportedRunIn } from "./commands.js";
import { orders, type Target } from "./set-ups.js";

interface Subject {
  /** Sets the system up with its bug, in an empty folder. */
  prepare(folder: string): Target;
  /** The fields of a regression's plan that change if the bug is fixed. */
  readonly fix: Readonly<Record<string, string>>;
}

const subjects: Readonly<Record<string, Subject>> = {
  // That release has further bugs, which other workloads would meet first.
  "etcd-20418": {
    prepare: (cwd) => ({
      args: ["--system", "etcd", "--system-version", "3.5.16", "--workload", "register"],
      cwd,
      environment: {},
    }),
    fix: { system_version: "3.7.4" },
  },
  payments: {
    prepare(cwd) {
      cpSync("examples/compose/payments", cwd, { recursive: true });
      const args = ["--compose", "compose.yaml", "--client", "python3 client.py", "--set", "BUG=double"];
      return { args, cwd, environment: { IMAGE_PREFIX: "minos.local/stand-in/" } };
    },
    fix: { settings: "BUG=none" },
  },
  orders: {
    prepare: (folder) => orders("celery", { name: "gives-up", sign: /./, guilty: /./ }).prepare(folder),
    fix: { settings: "QUEUE=celery,FLAWS=none" },
  },
};

const program = new Command("npm run bench -- fixes")
  .description("measure the time from the first violation of a hunt to a green `minos ci` on the fixed code")
  .argument("[subjects...]", `some of ${Object.keys(subjects).join(", ")} (default: all)`)
  .option(
    "--before <folder>",
    "a built checkout of a commit whose hunts do not shrink, which takes turns with this one",
  )
  .option("--rounds <count>", "how often each is measured", "3")
  .parse();
const options = program.opts<{ before?: string; rounds: string }>();

interface Build {
  readonly name: string;
  readonly root: string;
  /** Whether its hunts confirm their finds. Otherwise the user ends the hunt, and calls `minos shrink`. */
  readonly confirmsFinds: boolean;
}

/**
 * Hunts until the first find is as far as this build takes it, and resolves to the time of the first violation. `run` has the
 * folder of that find only for a build that does not confirm it. In the other, `minos ci add` takes the confirmed find by itself.
 */
async function huntUntilFind({ confirmsFinds }: Build, minos: Commands) {
  let foundMs: number | undefined;
  let run: string | undefined;

  await minos.hunt(confirmsFinds ? ["--no-keep-going"] : [], (line) => {
    if (isRunWithViolation(line)) foundMs ??= performance.now();
    if (!confirmsFinds) run ??= reportedRunIn(line);
    return run !== undefined;
  });
  return { run, foundMs };
}

/** The seconds of each step, and their sum. */
async function measure(subject: Subject, build: Build): Promise<readonly string[]> {
  const target = subject.prepare(mkdtempSync(join(tmpdir(), "minos-fixes-")));
  const minos = new Commands(build.root, target);
  const { run, foundMs } = await huntUntilFind(build, minos);
  const lacksRunToShrink = !build.confirmsFinds && run === undefined;
  if (foundMs === undefined || lacksRunToShrink) return ["–", "–", "–", "no find was ready"];

  const folder = run === undefined ? [] : [run];
  if (!build.confirmsFinds) minos.run("shrink", ...folder, "--allow-code");
  const shrunkMs = performance.now();

  if (minos.run("ci", "add", ...folder, "--allow-code", "--name", "bug") !== 0)
    return ["–", "–", "–", "ci add has failed"];
  const addedMs = performance.now();

  const planFile = join(target.cwd, "regressions", "bug", "plan.json");
  writeFileSync(planFile, JSON.stringify({ ...JSON.parse(readFileSync(planFile, "utf8")), ...subject.fix }));
  const exitCode = minos.run("ci");
  const endMs = performance.now();

  const spansMs = [shrunkMs - foundMs, addedMs - shrunkMs, endMs - addedMs, endMs - foundMs];
  const cells = spansMs.map((ms) => `${Math.round(ms / 1000)} s`);
  return exitCode === 0 ? cells : [...cells.slice(0, -1), `ci has ended with ${exitCode}`];
}

const builds: readonly Build[] = [
  { name: "this build", root: packageInfo().root, confirmsFinds: true },
  ...(options.before === undefined ? [] : [{ name: "before", root: resolve(options.before), confirmsFinds: false }]),
];
const rows: string[][] = [];

for (const name of program.args.length === 0 ? Object.keys(subjects) : program.args) {
  const subject = subjects[name] ?? program.error(`there is no subject "${name}"`);
  for (let round = 0; round < Number(options.rounds); round += 1) {
    for (const build of builds) rows.push([name, build.name, ...(await measure(subject, build))]);
  }
}
console.log(table(["subject", "build", "until shrunk", "ci add", "ci", "in all"], rows));
