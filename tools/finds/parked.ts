// `npm run bench -- parked`: measures whether a parked bug keeps CI green, and whether a second bug still makes it red.
//
// Both bugs of Jar lose a write, and neither writes a line to the log. The benchmark replaces the program behind one name, as a
// team changes its code under the same settings.
import { copyFileSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Command } from "commander";
import { packageInfo } from "../../common/index.js";
import { exitCodes } from "../../run/index.js";
import { jarModule, jarProgram } from "../../test/jar/jar.js";
import { table } from "../table.js";
import { Commands, isRunWithViolation } from "./commands.js";

const parkedBug = "ignores-read-error";
const secondBug = "ignores-snapshot-error";

const program = new Command("npm run bench -- parked")
  .description("park a bug, and count the exit codes of `minos ci` and of hunts, with and without a second bug")
  .option("--rounds <count>", "how often each command runs", "10")
  .option("--budget <time>", "the length of each hunt after the bug is parked", "90s")
  .parse();
const options = program.opts<{ rounds: string; budget: string }>();
const rounds = Number(options.rounds);

const folder = mkdtempSync(join(tmpdir(), "minos-parked-"));
const target = { args: [...jarModule, "--set", "variant=current"], cwd: folder, environment: { JARS: folder } };
const minos = new Commands(packageInfo().root, target);

function install(variant: string): void {
  rmSync(join(folder, "current"), { force: true });
  copyFileSync(jarProgram(variant), join(folder, "current"));
}

async function parkFirstFind(): Promise<void> {
  await minos.hunt(["--no-keep-going"], () => false);

  const isParked = minos.run("ci", "add", "--allow-code", "--park") === exitCodes.valid;
  if (!isParked) program.error(`the bug ${parkedBug} could not be parked`);
}

let hunts = 0;

/** Each hunt has a results folder of its own, so that it remembers nothing of an earlier one. */
function hunt(endsHunt: (line: string) => boolean): Promise<number | null> {
  hunts += 1;
  return minos.hunt(["--budget", options.budget, "--results", `hunt-${hunts}`], endsHunt);
}

/** Runs a command several times, and returns its row of the table. */
async function count(
  name: string,
  wanted: number,
  times: number,
  command: () => Promise<number | null> | number | null,
) {
  const codes: (number | null)[] = [];
  for (let round = 0; round < times; round += 1) codes.push(await command());

  const asWanted = codes.filter((code) => code === wanted).length;
  return [name, String(wanted), `${asWanted} of ${times}`, codes.join(" ")];
}

install(parkedBug);
await parkFirstFind();
const greenChecks = await count("`minos ci` with the parked bug", exitCodes.valid, rounds, () => minos.run("ci"));
const greenHunts = await count("a hunt with the parked bug", exitCodes.valid, rounds, () => hunt(() => false));

install(`${secondBug}+${parkedBug}`);
const redHunts = await count("a hunt with both bugs", exitCodes.violation, rounds, () => hunt(isRunWithViolation));

install("plain");
const fixedCheck = await count("`minos ci` after the fix", exitCodes.unknown, 1, () => minos.run("ci"));

const rows = [greenChecks, greenHunts, redHunts, fixedCheck];
console.log(table(["command", "wanted exit code", "as wanted", "all exit codes"], rows));
