// `npm run bench -- applications`: measures how many planted flaws a plain hunt confirms, and whether it places them rightly.
import { execFileSync } from "node:child_process";
import { join, resolve } from "node:path";
import { Command } from "commander";
import { packageInfo } from "../../common/index.js";
import { table } from "../table.js";
import { checkFixes, headOfFixes } from "./fixes.js";
import { readApplications, type Application } from "./flaws.js";
import { commandsIn, hunt, withWindow } from "./hunts.js";
import { flawsShownBy, scoreOf } from "./score.js";

const { root } = packageInfo();
const program = new Command("npm run bench -- applications")
  .description(
    "hunt in the applications of test/applications with all flaws on, and compare the finds with those flaws",
  )
  .argument("[names...]", "the folders of some applications (default: all)")
  .option("--budget <time>", "the length of each hunt", "5m")
  .option("--fixed <count>", "also hunt this often in each application without its flaws", Number, 0)
  .option("--ci <count>", "also keep the finds as regressions, and run `minos ci` this often with each fix", Number, 0)
  .option("--results <folder>", "keeps the hunts; one that it has already is not repeated (default: a new folder)")
  .parse();

const options = program.opts<{ budget: string; fixed: number; ci: number; results?: string }>();
if (![options.fixed, options.ci].every((count) => Number.isInteger(count) && count >= 0))
  program.error("--fixed and --ci take a whole number");
const resultsFolder = resolve(options.results ?? join(root, ".cache", `applications-${Date.now()}`));

const all = readApplications();
const named = (name: string): Application =>
  all.find((application) => application.name === name) ??
  program.error(`there is no test/applications/${name}/flaws.yaml`);
const chosen = program.args.length === 0 ? all : program.args.map(named);

type Row = readonly string[];
const scores: Row[] = [];
const findRows: Row[] = [];
const fixedHunts: Row[] = [];
const fixes: Row[] = [];

function measure(application: Application): void {
  const { name, flaws } = application;
  const folder = join(resultsFolder, name);
  execFileSync("bash", [join(root, "test", "applications", "prepare.sh"), name], { stdio: ["ignore", 2, 2] });

  const flawNames = flaws.map((flaw) => flaw.name);
  const { finds } = hunt(commandsIn(application, flawNames), options.budget, join(folder, "flawed"));
  const confirmed = finds.filter((find) => find.confirmed).map(withWindow);

  const { missed, findsWithoutFlaw, findsWithSeveralFlaws } = scoreOf(confirmed, flaws);
  const foundCount = flaws.length - missed.length;
  const counts = [confirmed.length, finds.length - confirmed.length, findsWithoutFlaw, findsWithSeveralFlaws];
  const findsPerFlaw = foundCount === 0 ? "–" : (confirmed.length / foundCount).toFixed(1);
  scores.push([name, `${foundCount} of ${flaws.length}`, ...counts.map(String), findsPerFlaw, missed.join(", ")]);

  for (const find of confirmed) {
    const shown = flawsShownBy(find, flaws).join(", ") || "none";
    findRows.push([name, shown, String(find.window.length), find.summary]);
  }

  for (let round = 1; round <= options.fixed; round += 1) {
    const fixed = hunt(commandsIn(application, []), options.budget, join(folder, `fixed-${round}`));
    fixedHunts.push([name, String(fixed.exitCode), String(fixed.finds.length)]);
  }
  if (options.ci > 0) fixes.push(...checkFixes(application, confirmed, { folder, repeats: options.ci }));
}

function print(head: Row, rows: readonly Row[]): void {
  if (rows.length > 0) console.log(`${table(head, rows)}\n`);
}

console.error(`The hunts are kept in ${resultsFolder}.`);
try {
  for (const application of chosen) measure(application);
} finally {
  const findColumns = ["confirmed finds", "other finds", "with no guilty step", "with several flaws", "finds per flaw"];
  print(["application", "flaws confirmed", ...findColumns, "missed"], scores);
  print(["application", "flaws", "steps in the window", "confirmed find"], findRows);
  print(["application without flaws", "exit code", "finds"], fixedHunts);
  print(headOfFixes, fixes);
}
