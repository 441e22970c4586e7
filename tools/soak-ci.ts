// Checks that minos ci is not flaky: repeats it on an unchanged tree while all processors are busy.
// Each run must pass, or report that the machine was starved.
//   npx tsx tools/soak-ci.ts                      50 runs of a minute
//   npx tsx tools/soak-ci.ts 10 30s > soak.log    10 runs of half a minute
// Otherwise it prints the run's output and exits non-zero.
import { spawn, spawnSync, type ChildProcess } from "node:child_process";
import { availableParallelism, loadavg } from "node:os";

interface CiDocument {
  readonly exit_code: number;
  readonly lines: readonly string[];
  readonly trials: readonly { readonly outcome: string; readonly runs: number }[];
}

const [, , runsWord = "50", budget = "60s"] = process.argv;
const runs = Number(runsWord);

/** Starts one busy loop for each idle processor. */
function keepBusy(): readonly ChildProcess[] {
  const idle = Math.max(0, Math.round(availableParallelism() - (loadavg()[0] ?? 0)));
  return Array.from({ length: idle }, () => spawn(process.execPath, ["-e", "for (;;);"], { stdio: "ignore" }));
}

function runOnce(): { readonly word: string; readonly fine: boolean; readonly result: CiDocument | null } {
  const words = [
    "dist/cli/main.js",
    "ci",
    "--regressions",
    "system/store/regressions",
    "--budget",
    budget,
    "--allow-unknown",
    "0",
    "--json",
  ];
  const { stdout, stderr } = spawnSync(process.execPath, words, { encoding: "utf8", maxBuffer: 2 ** 26 });
  let result: CiDocument;
  try {
    result = JSON.parse(stdout) as CiDocument;
  } catch {
    return { word: `no document: ${stderr.trim().split("\n").at(-1) ?? ""}`, fine: false, result: null };
  }
  const others = result.trials.filter(({ outcome }) => !["held", "starved", "skipped"].includes(outcome));
  const starved = result.trials.some(({ outcome }) => outcome === "starved");
  if (result.exit_code === 0) return { word: "green", fine: true, result };
  return starved && others.length === 0 && result.exit_code === 2
    ? { word: "unknown: starved", fine: true, result }
    : { word: `exit code ${result.exit_code}`, fine: false, result };
}

const counts = new Map<string, number>();
let bad = 0;
for (let run = 1; run <= runs; run += 1) {
  const burners = keepBusy();
  const beganMs = performance.now();
  const { word, fine, result } = runOnce();
  for (const burner of burners) burner.kill("SIGKILL");
  const seeds = (result?.trials ?? []).reduce((sum, one) => sum + one.runs, 0);
  const seconds = ((performance.now() - beganMs) / 1000).toFixed(1);
  const load = (loadavg()[0] ?? 0).toFixed(1);
  console.log(
    `${run}/${runs}  ${word}  ${seconds} s, ${seeds} runs, load ${load} on ${availableParallelism()} processors`,
  );
  counts.set(word, (counts.get(word) ?? 0) + 1);
  if (word === "green") continue;
  if (!fine) bad += 1;
  for (const line of result?.lines ?? []) console.log(`    ${line}`);
}
console.log([...counts].map(([word, count]) => `${count} ${word}`).join(", "));
if (bad > 0) process.exitCode = 1;
