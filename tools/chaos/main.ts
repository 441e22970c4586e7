// npm run chaos: interrupts Minos at random moments, and inspects what remains.
// It starts itself again in new namespaces, so that its disks and its engine end with it.
import { spawn, spawnSync } from "node:child_process";
import { randomInt } from "node:crypto";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { availableParallelism, tmpdir } from "node:os";
import { join } from "node:path";
import { Command } from "commander";
import { UsageError, messageOf } from "../../common/index.js";
import { exitCodes } from "../../run/index.js";
import { numberOption } from "../../cli/options.js";
import { drawCase, pairs } from "./cases.js";
import { killAllIn } from "./processes.js";
import { performAll, summaryOf } from "./series.js";

const help = `
Each case starts a run, a campaign, or a hunt in the store, a program, etcd or a compose file.
Some runs have a compose file, private copies of its folders, a client in Python, crash points or wrong clocks.
It uses the built Minos (npm run build), with its own results folder and temporary folder.
A signal, a full disk, a stopped engine or a damaged file interrupts it.
Afterwards nothing may run or be left, every history must be judged, and every list must work.
Only after SIGKILL or a stopped engine does "minos clean" run first.

A seed repeats the command, the interruption, the phase and the delay, but not the machine's timing.
It needs Linux; full disks and containers also need root. It never uses the machine's own engine.
Exit codes: 0 all passed, 1 a case failed, 2 some were not run, 254 bad usage, 255 crash.`;

const program = new Command("npm run chaos --")
  .description("Interrupts Minos at random moments, and inspects what remains.")
  .addOption(
    numberOption(
      "--count <n>",
      "number of cases; the default tries each interruption on each subject",
      [1, 1e5],
      pairs.length,
    ),
  )
  .addOption(numberOption("--seed <n>", "the first case's seed (default: random, and printed)", [0, 2 ** 31]))
  .addOption(numberOption("--parallel <n>", "cases at a time", [1, 64], availableParallelism() + 1))
  .option("--json", "print one JSON document on standard output")
  .addHelpText("after", help)
  .exitOverride(({ exitCode }) => process.exit(exitCode === 0 ? 0 : exitCodes.usage));

/** A new /run hides the machine's engine. The shell stays as process 1, to collect orphans. */
const isolation = [
  ..."--mount --net --pid --mount-proc --kill-child sh -c".split(" "),
  'mount -t tmpfs tmpfs /run && ip link set lo up && MINOS_CHAOS_ISOLATED=1 "$@"; exit $?',
  "sh",
];

async function supervise(): Promise<number> {
  if (process.platform !== "linux") throw new UsageError("it needs Linux, because it looks for leftovers in /proc");
  const root = mkdtempSync(join(tmpdir(), "chaos-"));
  const args = [...process.execArgv, ...process.argv.slice(1)];
  const options = { stdio: "inherit", env: { ...process.env, MINOS_CHAOS_ROOT: `${root}/` } } as const;
  const child =
    spawnSync("unshare", [...isolation, "true"]).status === 0
      ? spawn("unshare", [...isolation, process.execPath, ...args], options)
      : spawn(process.execPath, args, options);
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) process.on(signal, () => child.kill("SIGKILL"));
  await once(child, "exit");
  await killAllIn(root);
  rmSync(root, { recursive: true, maxRetries: 5 });
  return child.exitCode ?? exitCodes.unknown;
}

async function work(root: string): Promise<number> {
  const flags = program.opts<{ count: number; seed?: number; parallel: number; json?: true }>();
  const { count, seed = randomInt(1e9), parallel } = flags;
  console.error(`${count} cases from seed ${seed}, ${parallel} at a time`);
  const drawn = Array.from({ length: count }, (_, index) => drawCase(seed + index));
  const cases = await performAll(drawn, { root, parallel, isIsolated: "MINOS_CHAOS_ISOLATED" in process.env });
  const passed = cases.filter(({ status }) => status === "passed").length;
  if (flags.json) console.log(JSON.stringify({ seed, count, passed, cases }, null, 2));
  console[flags.json ? "error" : "log"](summaryOf(cases));
  if (cases.some(({ status }) => status === "failed")) return exitCodes.violation;
  return passed === count ? exitCodes.valid : exitCodes.unknown;
}

try {
  program.parse();
  const root = process.env["MINOS_CHAOS_ROOT"];
  process.exitCode = await (root === undefined ? supervise() : work(root));
} catch (error) {
  console.error(`chaos: ${messageOf(error)}`);
  process.exitCode = error instanceof UsageError ? exitCodes.usage : exitCodes.crash;
}
