// Measures how often drawn faults find the planted bugs, and compares each rate with the one in bench/rates.json.
// The rows are in the files NAME.rates.test.ts (test/testing/rates.ts). They run one at a time, because a rate depends
// on the load of the machine. The exit code is 1 if a rate has fallen, or if an assertion of a row has failed.
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { resolve } from "node:path";
import { Command } from "commander";
import { currentCommit } from "../../bench/results.js";
import type { Attempt } from "../../test/testing/rates.js";
import { build, forwardSignals, tallyFolder, testProject } from "../tests/parts.js";
import { isGreen, summaryOf } from "../tests/tally.js";
import { changeOf, comparisonOf, ratesOf, type Rates } from "./compare.js";

const recordFile = "bench/rates.json";
const attemptsFile = resolve(tallyFolder, "attempts.jsonl");

const command = new Command("npm run bench -- rates")
  .argument("[path...]", "only the rows in these files and folders")
  .option("--seeds <count>", "the number of attempts for each row", "5")
  .option("--write", `record the measured rates in ${recordFile}, and keep the others`)
  .parse();
const { seeds, write = false } = command.opts<{ seeds: string; write?: boolean }>();

forwardSignals();
if (process.env["MINOS_BUILT"] !== "1" && !isGreen(await build(true))) process.exit(1);

mkdirSync(tallyFolder, { recursive: true });
writeFileSync(attemptsFile, "");
const commit = currentCommit();
const beganMs = performance.now();
const environment = { MINOS_RATES_SEEDS: seeds, MINOS_RATES_FILE: attemptsFile };
const tally = await testProject("rates", { paths: command.args, environment });
const tookMs = performance.now() - beganMs;

const lines = readFileSync(attemptsFile, "utf8").split("\n").slice(0, -1);
const attempts = lines.map((line) => JSON.parse(line) as Attempt);
const rates = ratesOf(attempts, commit);
const recorded = JSON.parse(readFileSync(recordFile, "utf8")) as Rates;
console.log(comparisonOf(rates, recorded));
console.log(summaryOf([{ ...tally, part: "attempts", tookMs }], tookMs));

// An attempt that has failed is missing from its rate, so such a rate must not be recorded.
if (write && isGreen(tally)) writeFileSync(recordFile, `${JSON.stringify({ ...recorded, ...rates }, null, 2)}\n`);

const hasFallen = Object.entries(rates).some(([name, rate]) => changeOf(rate, recorded[name]) === "fell");
process.exitCode = isGreen(tally) && !hasFallen ? 0 : 1;
