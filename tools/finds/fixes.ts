// `npm run bench -- fixes`: measures the time from the first violation of a hunt to a green `minos ci` on the fixed code.
import { cpSync, mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Command } from "commander";
import { packageInfo } from "../../common/index.js";
import { table } from "../table.js";
import { Commands, isRunWithViolation } from "./commands.js";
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
  .option("--rounds <count>", "how often each is measured", "3")
  .parse();
const options = program.opts<{ rounds: string }>();

/** Hunts until a find is confirmed, and resolves to the time of the first violation. */
async function huntUntilFind(minos: Commands): Promise<number | undefined> {
  let foundMs: number | undefined;

  await minos.hunt(["--no-keep-going"], (line) => {
    if (isRunWithViolation(line)) foundMs ??= performance.now();
    return false;
  });
  return foundMs;
}

/** The seconds of each step, and their sum. */
async function measure(subject: Subject): Promise<readonly string[]> {
  const target = subject.prepare(mkdtempSync(join(tmpdir(), "minos-fixes-")));
  const minos = new Commands(packageInfo().root, target);
  const foundMs = await huntUntilFind(minos);
  if (foundMs === undefined) return ["–", "–", "–", "no find was ready"];
  const shrunkMs = performance.now();

  if (minos.run("ci", "add", "--allow-code", "--name", "bug") !== 0) return ["–", "–", "–", "ci add has failed"];
  const addedMs = performance.now();

  const planFile = join(target.cwd, "regressions", "bug", "plan.json");
  writeFileSync(planFile, JSON.stringify({ ...JSON.parse(readFileSync(planFile, "utf8")), ...subject.fix }));
  const exitCode = minos.run("ci");
  const endMs = performance.now();

  const spansMs = [shrunkMs - foundMs, addedMs - shrunkMs, endMs - addedMs, endMs - foundMs];
  const cells = spansMs.map((ms) => `${Math.round(ms / 1000)} s`);
  return exitCode === 0 ? cells : [...cells.slice(0, -1), `ci has ended with ${exitCode}`];
}

const rows: string[][] = [];

for (const name of program.args.length === 0 ? Object.keys(subjects) : program.args) {
  const subject = subjects[name] ?? program.error(`there is no subject "${name}"`);
  for (let round = 0; round < Number(options.rounds); round += 1) rows.push([name, ...(await measure(subject))]);
}
console.log(table(["subject", "until shrunk", "ci add", "ci", "in all"], rows));
