// Runs a regression's plan on a real cluster, in a separate process.
import type { Violation } from "../../checker/index.js";
import { exitCodes } from "../../run/exit-code.js";
import { fixedParallel, isStarved } from "../batch/parallel.js";
import { runCells, type CellResult } from "../many-runs/runs.js";
import { isModule } from "../../plan/systems.js";
import type { CiSurroundings } from "./regression-run.js";
import type { Outcome } from "./trial.js";

export interface ClusterRun {
  readonly planFile: string;
  readonly on: "local" | "docker";
  readonly seed: number;
  /** A value of `--mutant`, or the path of a module; null: the current build. */
  readonly knownBad: string | null;
}

export interface EndedRun {
  /** `held`: it was valid. */
  readonly outcome: Outcome;
  /** The classes of the run's violations. */
  readonly classes: readonly string[];
  readonly history: string | null;
}

export async function runOnCluster(run: ClusterRun, surroundings: CiSurroundings): Promise<EndedRun> {
  const { planFile, on, seed, knownBad } = run;
  const build = knownBad === null ? [] : [isModule(knownBad) ? "--system" : "--mutant", knownBad];
  // A regression is part of the project, like a test.
  const words = ["--plan", planFile, "--allow-code", ...build];
  const [result] = await runCells({
    cells: [{ workload: null, nemesis: null, mutant: null, seed, on }],
    parallel: fixedParallel(1),
    program: surroundings.program,
    flags: () => [...words, "--store", surroundings.storeRoot],
    signal: surroundings.signal,
    onResult: () => undefined,
  });
  if (result === undefined) return { outcome: { kind: "crashed", why: "interrupted" }, classes: [], history: null };
  const { violations = [], history } = result.document ?? {};
  return {
    outcome: outcomeOf(result, ["minos run", ...words, "--seed", seed, "--on", on].join(" ")),
    classes: violations.map((one) => one.class),
    history: typeof history === "string" ? history : null,
  };
}

function outcomeOf({ exitCode, document, stderrTail }: CellResult, again: string): Outcome {
  const [violation] = (document?.violations ?? []) as readonly Violation[];
  if (exitCode === exitCodes.violation && violation !== undefined) {
    const { report } = document ?? {};
    return { kind: "violated", violation, good: null, again, ...(report === undefined ? {} : { report }) };
  }
  if (exitCode === exitCodes.valid) return { kind: "held", why: "valid" };
  if (exitCode === exitCodes.unknown)
    return { kind: isStarved(document) ? "starved" : "undecided", why: document?.summary ?? "no verdict" };
  const lastLine = stderrTail.trim().split("\n").at(-1);
  return { kind: "crashed", why: document?.error?.message ?? lastLine ?? "it said nothing" };
}
