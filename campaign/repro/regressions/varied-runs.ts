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
import type { VariedPlan } from "../trials/varied-faults.js";
import { runOnCluster, type CiContext, type ClusterResult } from "./cluster-runs.js";

export class VariedRuns {
  /** The runs that have begun before anybody asked for them, by the names of their plans. */
  readonly #early = new Map<string, Promise<ClusterResult>>();
  readonly #closed = new AbortController();

  constructor(private readonly context: CiContext) {}

  /** Begins a run now, unless that has been done before. The next call of `run` for that plan then gets it. */
  beginEarly(varied: VariedPlan): void {
    if (this.#early.has(varied.name)) return;

    const result = this.#start(varied);
    // Whoever asks for the run gets its error. Until then, that must not count as an unhandled rejection.
    result.catch(() => undefined);
    this.#early.set(varied.name, result);
  }

  run(varied: VariedPlan): Promise<ClusterResult> {
    const early = this.#early.get(varied.name);
    this.#early.delete(varied.name);
    return early ?? this.#start(varied);
  }

  /** Interrupts the runs that nobody has asked for. Resolves to their results once their clusters are gone. */
  async close(): Promise<readonly ClusterResult[]> {
    this.#closed.abort();
    const results = await Promise.allSettled(this.#early.values());
    return results.flatMap((result) => (result.status === "fulfilled" ? result.value : []));
  }

  #start(varied: VariedPlan): Promise<ClusterResult> {
    const signal = AbortSignal.any([this.context.signal, this.#closed.signal]);
    return runOnCluster({ planFile: storePlan(varied, this.context), knownBad: null }, { ...this.context, signal });
  }
}

/** Keeps a varied plan with the results, because the command that repeats its violation names the file. */
function storePlan({ plan }: VariedPlan, { resultsFolder }: CiContext): string {
  const hash = createHash("sha256").update(JSON.stringify(plan)).digest("hex").slice(0, 16);
  const planFile = join(resultsFolder, "repeats", `plan-${hash}.json`);
  makeFolder(dirname(planFile));
  writeJson(planFile, plan);
  return planFile;
}
