// A replay file holds the plan and the result of one simulated run.
import { createHash } from "node:crypto";
import { parseFaults } from "../../nemesis/index.js";
import { quoted } from "../command-line.js";
import { UsageError } from "../exit-code.js";
import { historyText, type JudgedSimulation } from "../run/simulated/simulate-and-judge.js";
import type { Plan } from "../plan.js";
import { readJson } from "../stored-runs/store.js";

export interface ReplayFile {
  readonly format: "minos-replay";
  readonly version: 1;
  /** The whole plan: seed, size, load, schedule of faults, build. */
  readonly plan: Plan;
  readonly summary: string;
  readonly valid: boolean | "unknown";
  readonly classes: readonly string[];
  /** Missing in older files. */
  readonly fingerprints?: readonly string[];
  /** Hash of `history.jsonl`. A replay gives the same bytes. */
  readonly history_sha256: string;
}

/** Throws UsageError naming the file. */
export function readReplayFile(path: string): ReplayFile {
  const file = readJson(path) as Partial<ReplayFile> | null;
  if (typeof file !== "object" || file?.format !== "minos-replay" || file.version !== 1 || file.plan === undefined)
    throw new UsageError(`${path} is not a replay file`, "minos hunt writes one when it finds a violation");
  const { plan } = file;
  if (plan.on !== "simulation" || !Number.isSafeInteger(plan.seed) || typeof file.history_sha256 !== "string")
    throw new UsageError(`${path} is damaged: its plan is not one of a simulated run`);
  const faults = parseFaults(plan.nemesis.faults);
  return { ...(file as ReplayFile), plan: { ...plan, nemesis: { ...plan.nemesis, faults } } };
}

/** The replay file of a run in memory. */
export function replayOf({ plan, run, verdict }: JudgedSimulation): ReplayFile {
  return {
    format: "minos-replay",
    version: 1,
    plan,
    summary: verdict.summary,
    valid: verdict.valid,
    classes: [...new Set(verdict.violations.map((violation) => violation.class))],
    fingerprints: [...new Set(verdict.violations.map(({ fingerprint }) => fingerprint))],
    history_sha256: createHash("sha256").update(historyText(run)).digest("hex"),
  };
}

export const rerunOfReplay = (path: string): string => `minos replay ${quoted(path)}`;
