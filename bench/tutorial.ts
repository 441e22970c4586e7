// Times the first tutorial (docs/start.md) with `BUG=lose`, from the hunt to the green regression:
// `npm run bench -- tutorial`. Each checkout runs the tutorial's commands in a copy of its own example. A short run
// that is not counted builds the images first. It needs Docker and the images of examples/compose/README.md.
//
//   --before DIR    also time the built checkout in DIR, and give the ratio
//   --write         write bench/RESULTS.md
import { execFileSync, spawnSync } from "node:child_process";
import { cpSync, mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { loadavg, tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { packageInfo } from "../common/index.js";
import { machine, writePart } from "./results.js";

const { values: flags } = parseArgs({
  options: { before: { type: "string" }, write: { type: "boolean", default: false } },
});

const application = ["--compose", "compose.yaml", "--client", "python3 client.py", "--set", "BUG=lose"];
const find = ["results/hunts/latest/latest", "--allow-code"];
const commandLimitMs = 20 * 60_000;

/** Runs a command, and shows what it prints. Throws an Error if its exit code is none of the expected ones. */
function timeCommand(checkout: string, cwd: string, args: readonly string[], expectedCodes: readonly number[]) {
  const beganMs = performance.now();
  const { status, stdout } = spawnSync(process.execPath, [join(checkout, "dist/cli/main.js"), ...args], {
    cwd,
    encoding: "utf8",
    stdio: ["ignore", "pipe", "inherit"],
    timeout: commandLimitMs,
  });
  const tookS = (performance.now() - beganMs) / 1000;

  const ending = `minos ${args.join(" ")} ended with ${status} after ${tookS.toFixed(1)} s`;
  console.error(`${stdout}\n${ending}\n`);
  if (status === null || !expectedCodes.includes(status)) throw new Error(ending);
  return { tookS, stdout };
}

function timeTutorial(checkout: string) {
  const commit = execFileSync("git", ["rev-parse", "--short", "HEAD"], { cwd: checkout, encoding: "utf8" }).trim();
  const cwd = mkdtempSync(join(tmpdir(), "tutorial-"));
  cpSync(join(checkout, "examples/compose/payments"), cwd, { recursive: true });
  console.error(`The runs of ${commit} are kept in ${cwd}.`);

  const minos = (args: readonly string[], ...codes: readonly number[]) => timeCommand(checkout, cwd, args, codes);
  minos(["run", ...application, "--nemesis", "none", "--time-limit", "1s", "--results", "warm-up"], 0, 2);
  const [load = 0] = loadavg();

  const hunt = minos(["hunt", ...application, "--runs", "1"], 1);
  // If the budget ends before the rate is measured, the exit code is 2, and `ci add` makes up for that.
  const shrink = minos(["shrink", ...find, "--budget", "4m"], 0, 2);
  const add = minos(["ci", "add", ...find], 0);
  const red = minos(["ci"], 1);

  const relay = join(cwd, "app/relay.py");
  writeFileSync(relay, readFileSync(relay, "utf8").replace(/ +if BUG == "lose":\n +db\.commit\(\)\n/, ""));
  const green = minos(["ci"], 0);

  const timesS = [hunt, shrink, add, red, green].map(({ tookS }) => tookS);
  const totalS = timesS.reduce((sum, tookS) => sum + tookS, 0);
  const evidence = /fixed with (.*? failed)/.exec(green.stdout.replaceAll(/\s+/g, " "))?.[1];
  const cells = [`\`${commit}\``, ...[...timesS, totalS].map(Math.round), evidence, load.toFixed(1)];
  return { totalS, row: `| ${cells.join(" | ")} |` };
}

const now = timeTutorial(packageInfo().root);
const before = flags.before === undefined ? null : timeTutorial(resolve(flags.before));

const text = [
  "## The first tutorial",
  "",
  `Command: \`npm run bench -- tutorial${before === null ? "" : " --before DIR"}\`. It goes through [the tutorial](../docs/start.md) with \`BUG=lose\`, once for each commit. Machine: ${machine()}.`,
  "",
  "| commit | `hunt`, s | `shrink`, s | `ci add`, s | red `ci`, s | green `ci`, s | all, s | fixed with | load average at the start |",
  "|---|--:|--:|--:|--:|--:|--:|---|--:|",
  now.row,
  ...(before === null ? [] : [before.row, "", `The ratio of the times is ${(now.totalS / before.totalS).toFixed(2)}.`]),
].join("\n");
console.log(text);
if (flags.write) await writePart("tutorial", text);
