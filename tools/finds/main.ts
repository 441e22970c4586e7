// `npm run bench -- finds`: measures whether a plain hunt hands over exactly one find for each bug.
import { spawn } from "node:child_process";
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { text } from "node:stream/consumers";
import { Command } from "commander";
import { packageInfo } from "../../common/index.js";
import { table } from "../table.js";
import { heldOutSetUps } from "./held-out.js";
import { scoreOf, type ScoredFind } from "./score.js";
import { setUps, type SetUp } from "./set-ups.js";

const { root } = packageInfo();
const program = new Command("npm run bench -- finds")
  .description("hunt in systems with planted bugs, and compare the finds with those bugs")
  .argument("[set-ups...]", "the beginnings of the names of set-ups (default: all)")
  .option("--list", "print the names of the set-ups, and measure nothing")
  .option("--budget <time>", "the length of each hunt", "10m")
  .option("--results <folder>", "keeps the hunts; one that it has already is not repeated (default: a new folder)")
  .parse();

const options = program.opts<{ list?: true; budget: string; results?: string }>();
const resultsFolder = resolve(options.results ?? join(root, ".cache", `finds-${Date.now()}`));

const allSetUps = [...setUps, ...heldOutSetUps];
const named = (beginning: string): readonly SetUp[] => allSetUps.filter(({ name }) => name.startsWith(beginning));
const unknown = program.args.find((beginning) => named(beginning).length === 0);
if (unknown !== undefined) program.error(`no set-up begins with "${unknown}"; --list prints them all`);
const chosen = program.args.length === 0 ? allSetUps : [...new Set(program.args.flatMap(named))];

/** Resolves to the summary of the hunt, as JSON. */
async function hunt(setUp: SetUp): Promise<string> {
  mkdirSync(resultsFolder, { recursive: true });
  const target = setUp.prepare(resultsFolder);

  // Each hunt has a results folder of its own, so that it remembers nothing of an earlier one.
  const results = join(resultsFolder, `hunt-${Date.now()}`);
  const command = [join(root, "dist", "cli", "main.js"), "hunt", ...target.args];
  const args = [...command, "--budget", options.budget, "--results", results, "--json"];
  const env = { ...process.env, ...target.environment };

  const child = spawn(process.execPath, args, { cwd: target.cwd, env, stdio: ["ignore", "pipe", "inherit"] });
  return text(child.stdout).finally(() => target.close?.());
}

async function findsOf(setUp: SetUp): Promise<readonly ScoredFind[]> {
  const file = join(resultsFolder, `${setUp.name}.json`);
  const summary = existsSync(file) ? readFileSync(file, "utf8") : await hunt(setUp);

  const { finds } = JSON.parse(summary) as { readonly finds?: readonly ScoredFind[] };
  if (finds === undefined) return program.error(`the hunt in ${setUp.name} has failed: ${summary}`);
  writeFileSync(file, summary);
  return finds;
}

async function measure(): Promise<string> {
  const rows: string[][] = [];
  for (const setUp of chosen) {
    const { foundBugs, finds, isExact, confirmed, namingGuilty } = scoreOf(setUp, await findsOf(setUp));
    const counts = [setUp.bugs.length, foundBugs, finds, confirmed, namingGuilty].map(String);
    rows.push([setUp.name, ...counts, isExact ? "yes" : "no"]);
  }
  return table(["set-up", "bugs", "found", "finds", "confirmed", "guilty first", "one find for each bug"], rows);
}

console.log(options.list ? chosen.map(({ name }) => name).join("\n") : await measure());
