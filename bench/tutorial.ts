// Times the first tutorial (docs/start.md) with `BUG=lose`, from the hunt to the green regression:
// `npm run bench -- tutorial`. It runs the tutorial's commands in a copy of its example. A short run
// that is not counted builds the images first. It needs Docker and the images of examples/compose/README.md.
//
//   --write         write bench/RESULTS.md
import { spawnSync } from "node:child_process";
import { cpSync, mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { loadavg, tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { packageInfo } from "../common/index.js";
import { machine, writePart } from "./results.js";

const { values: flags } = parseArgs({
  options: { write: { type: "boolean", default: false } },
});

const { root } = packageInfo();
const application = ["--compose", "compose.yaml", "--client", "python3 client.py", "--set", "BUG=lose"];
const find = ["results/hunts/latest/latest", "--allow-code"];
const commandLimitMs = 20 * 60_000;

/** Runs a command, and shows what it prints. Throws an Error if its exit code is none of the expected ones. */
function timeCommand(cwd: string, args: readonly string[], expectedCodes: readonly number[]) {
  const beganMs = performance.now();
  const { status, stdout } = spawnSync(process.execPath, [join(root, "dist/cli/main.js"), ...args], {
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

function timeTutorial(): string {
  const cwd = mkdtempSync(join(tmpdir(), "tutorial-"));
  cpSync(join(root, "examples/compose/payments"), cwd, { recursive: true });
  console.error(`The runs are kept in ${cwd}.`);

  const minos = (args: readonly string[], ...codes: readonly number[]) => timeCommand(cwd, args, codes);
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
  const cells = [...[...timesS, totalS].map(Math.round), evidence, load.toFixed(1)];
  return `| ${cells.join(" | ")} |`;
}

const text = [
  "## The first tutorial",
  "",
  `Command: \`npm run bench -- tutorial\`. It goes through [the tutorial](../docs/start.md) with \`BUG=lose\`, once. Machine: ${machine()}.`,
  "",
  "| `hunt`, s | `shrink`, s | `ci add`, s | red `ci`, s | green `ci`, s | all, s | fixed with | load average at the start |",
  "|--:|--:|--:|--:|--:|--:|---|--:|",
  timeTutorial(),
].join("\n");
console.log(text);
if (flags.write) await writePart("tutorial", text);
