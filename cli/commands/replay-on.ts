// minos replay FILE --on local|docker: counts how often a real cluster reproduces a simulated run.
import { faultsCarriedOut, realPlan, reproductionOf, type ReplayFile, rerunOfReplay } from "../../campaign/index.js";
import { simulateAndJudge, storedTest } from "../../plan/index.js";
import { assertFaultsSupported, exitCodes, type ExitCode } from "../../run/index.js";
import type { Verdict } from "../../checker/index.js";
import type { System } from "../../cluster/index.js";
import { performRun } from "../perform-run.js";
import type { Terminal } from "../terminal.js";

export async function replayOn(
  { path, file, system }: { readonly path: string; readonly file: ReplayFile; readonly system: System },
  words: { readonly on: string; readonly repeats: number; readonly rate?: number | "max"; readonly results: string },
  terminal: Terminal,
): Promise<ExitCode> {
  const { on, repeats, rate: ratePerS = null, results } = words;
  const { plan } = file;
  const simulated = await simulateAndJudge(plan, system);
  const faults = faultsCarriedOut(simulated.run.events);
  await assertFaultsSupported(storedTest(realPlan(plan, faults, { on, seed: plan.seed, ratePerS }), system));
  terminal.err(
    `${plan.nodes} nodes on ${on}, ${faults.length} faults in ${plan.time_limit_ms / 1000} s, ${repeats} tries of ${file.summary}`,
  );
  const verdicts: Verdict[] = [];
  const runs: { readonly seed: number; readonly valid: Verdict["valid"]; readonly report: string }[] = [];
  const rerun = `${rerunOfReplay(path, plan)} --on ${on}`;
  for (let turn = 0; turn < repeats; turn += 1) {
    const began = performance.now();
    const tried = realPlan(plan, faults, { on, seed: plan.seed + turn, ratePerS });
    const prepared = { ...storedTest(tried, system), provenance: {}, rerun };
    const { verdict, directory, interrupted } = await performRun(prepared, results, terminal);
    if (interrupted) break;
    verdicts.push(verdict);
    runs.push({ seed: tried.seed, valid: verdict.valid, report: directory.reportFile });
    const seconds = ((performance.now() - began) / 1000).toFixed(1);
    terminal.err(`try ${turn + 1} of ${repeats}, ${seconds} s: ${verdict.summary}`);
  }
  const rate = reproductionOf(file, verdicts);
  terminal.out(
    `reproduced ${rate.reproduced} of ${rate.tries} on ${on}` +
      (rate.others > 0 ? `, ${rate.others} with violations of another class` : "") +
      (rate.unknown > 0 ? `, ${rate.unknown} unknown` : ""),
  );
  for (const { report, valid } of runs) if (valid === false) terminal.out(`report   ${report}`);
  terminal.document({ replay: path, on, classes: file.classes, ...rate, runs });
  if (rate.reproduced + rate.others > 0) return exitCodes.violation;
  return rate.unknown === rate.tries ? exitCodes.unknown : exitCodes.valid;
}
