// Makes the runs of a regression's varied faults (../trials/varied-faults.ts).
//
// Most varied runs depend on what the clean trials have shown, and so come afterwards. The run with longer faults does not, and it
// mostly waits. So it begins as soon as one cluster was clean, and has shown that the machine has room for another:
//
//   clean trials    |---------|  |---------|  |---------|
//                      |---------|  |---------|  |---------|
//   longer faults             |------------------------------|
import { createHash } from "node:crypto";
import { dirname, join } from "node:path";
import { makeFolder, writeJson } from "../../../run/index.js";
import { repeatsFolderIn } from "../trials/journal.js";
import type { VariedPlan } from "../trials/varied-faults.js";
import { runOnCluster, type CiContext, type ClusterResult } from "./cluster-runs.js";

export class VariedRuns {
  /** The run that has begun before anybody asked for it. */
  #early: { readonly name: string; readonly result: Promise<ClusterResult> } | null = null;
  readonly #closed = new AbortController();

  constructor(private readonly context: CiContext) {}

  /** Begins a run now, unless one has begun early already. The next call of `run` for that plan then gets it. */
  beginEarly(varied: VariedPlan): void {
    if (this.#early !== null) return;

    const result = this.#start(varied);
    // Whoever asks for the run gets its error. Until then, that must not count as an unhandled rejection.
    result.catch(() => undefined);
    this.#early = { name: varied.name, result };
  }

  run(varied: VariedPlan): Promise<ClusterResult> {
    if (this.#early?.name !== varied.name) return this.#start(varied);

    const { result } = this.#early;
    this.#early = null;
    return result;
  }

  /** Interrupts the early run if nobody has asked for it. Resolves to its result once its cluster is gone, or else to null. */
  async close(): Promise<ClusterResult | null> {
    this.#closed.abort();
    return (await this.#early?.result.catch(() => null)) ?? null;
  }

  #start(varied: VariedPlan): Promise<ClusterResult> {
    const signal = AbortSignal.any([this.context.signal, this.#closed.signal]);
    return runOnCluster({ planFile: storePlan(varied, this.context), knownBad: null }, { ...this.context, signal });
  }
}

/** Keeps a varied plan with the results, because the command that repeats its violation names the file. */
function storePlan({ plan }: VariedPlan, { resultsFolder }: CiContext): string {
  const hash = createHash("sha256").update(JSON.stringify(plan)).digest("hex").slice(0, 16);
  const planFile = join(repeatsFolderIn(resultsFolder), `plan-${hash}.json`);
  makeFolder(dirname(planFile));
  writeJson(planFile, plan);
  return planFile;
}
