// minos replay FILE --on local|docker: counts how often a real cluster reproduces a simulated run.
import {
  allRuns,
  oneByOne,
  realPlan,
  repeat,
  rerunOfReplay,
  seedsFrom,
  violatedRuns,
  type StoredRepro,
} from "../../campaign/index.js";
import { simulateAndJudge, storedTest } from "../../plan/index.js";
import { assertFaultsSupported, exitCodes, type ExitCode } from "../../run/index.js";
import type { Verdict } from "../../checker/index.js";
import type { System } from "../../cluster/index.js";
import { performRun } from "../perform-run.js";
import type { Terminal } from "../terminal.js";

export async function replayOn(
  { path, plan, signature, summary, classes, system }: StoredRepro & { readonly system: System },
  options: { readonly on: string; readonly repeats: number; readonly rate?: number | "max"; readonly results: string },
  terminal: Terminal,
): Promise<ExitCode> {
  const { on, repeats, rate: ratePerS = null, results } = options;
  const simulated = await simulateAndJudge(plan, system);
  const real = realPlan(plan, simulated.run.events, { on, ratePerS });
  await assertFaultsSupported(storedTest(real, system));
  terminal.err(
    `${plan.nodes} nodes on ${on}, ${real.nemesis.faults.length} faults in ${plan.time_limit_ms / 1000} s, ${repeats} tries of ${summary}`,
  );
  const runs: { readonly seed: number; readonly valid: Verdict["valid"]; readonly report: string }[] = [];
  const rerun = `${rerunOfReplay(path, plan)} --on ${on}`;
  const runner = oneByOne(async (one, seed) => {
    const began = performance.now();
    const prepared = { ...storedTest({ ...one, seed }, system), provenance: {}, rerun };
    const { verdict, directory, interrupted } = await performRun(prepared, results, terminal);
    if (interrupted) return null;
    runs.push({ seed, valid: verdict.valid, report: directory.reportFile });
    const seconds = ((performance.now() - began) / 1000).toFixed(1);
    terminal.err(`try ${runs.length} of ${repeats}, ${seconds} s: ${verdict.summary}`);
    return verdict;
  });
  const tally = await repeat({ plan: real, signature }, { runner, seeds: seedsFrom(plan.seed, { count: repeats }) });
  const rate = { tries: allRuns(tally), reproduced: tally.reproduced, others: tally.other, unknown: tally.unknown };
  terminal.out(
    `reproduced ${rate.reproduced} of ${rate.tries} on ${on}` +
      (rate.others > 0 ? `, ${rate.others} with another failure` : "") +
      (rate.unknown > 0 ? `, ${rate.unknown} unknown` : ""),
  );
  for (const { report, valid } of runs) if (valid === false) terminal.out(`report   ${report}`);
  terminal.document({ replay: path, on, classes, ...rate, runs });
  if (violatedRuns(tally) > 0) return exitCodes.violation;
  return rate.unknown === rate.tries ? exitCodes.unknown : exitCodes.valid;
}
