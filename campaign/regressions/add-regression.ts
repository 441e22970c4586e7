// Creates a regression from a failed run or a recorded history, after checking that it works.
import { existsSync, rmSync, statSync } from "node:fs";
import { basename, join, relative } from "node:path";
import { fieldOf, maxBytesOf, messageOf, readBounded, type JsonValue } from "../../history/index.js";
import { processFolder, scratchFolder } from "../../cluster/index.js";
import { knownBadOf, storyOf, withKnownBad } from "../../plan/planted-bugs.js";
import { UsageError } from "../../run/exit-code.js";
import { checkedPlan, refuseCode } from "../../plan/foreign-plan.js";
import { readReplayFile, unpackPlan } from "../hunt/replay-file.js";
import type { Plan } from "../../run/plan.js";
import { isModule, isPath } from "../../plan/systems.js";
import { readJson, writeJson } from "../../run/stored-runs/store.js";
import { makeCampaign } from "./campaign-regression.js";
import { makeHistory } from "./history-regression.js";
import { makePerformance } from "./performance-regression.js";
import type { MeasureName } from "./measures.js";
import type { CiSurroundings } from "./regression-run.js";
import {
  regressionFolder,
  writeRegression,
  type MadeRegression,
  type ReadingFields,
  type RegressionFile,
} from "./regressions.js";
import { makeSchedule } from "./schedule-regression.js";

export interface AddInput extends CiSurroundings {
  /** The folder of all regressions. */
  readonly root: string;
  /** A replay file, a run's folder, or a history file. */
  readonly from: string;
  /** Null: the known-bad build and the seed, or the file's own name. */
  readonly name: string | null;
  /** Null: describe the planted bug, or the known-bad build's violation. */
  readonly title: string | null;
  /** Makes it a performance regression with this measure. */
  readonly measure: MeasureName | null;
  /** How a history is read. */
  readonly reading: ReadingFields;
  /** A planted bug, the path of a patch or of a module; null: the one that the run names. */
  readonly knownBad: string | null;
  /** Whether a module or patch that the run names may run. Default: false. */
  readonly allowCode?: boolean;
}

type Source = { readonly kind: "plan"; readonly plan: Plan } | { readonly kind: "history"; readonly file: string };

/** Adds a regression. Throws UsageError if it would not detect its bug. */
export async function addRegression(
  input: AddInput,
): Promise<{ readonly folder: string; readonly regression: RegressionFile }> {
  const source = sourceOf(input.from);
  if (source.kind === "plan" && input.allowCode !== true)
    refuseCode(input.knownBad === null ? source.plan : { system: source.plan.system }, input.from);
  const knownBad = input.knownBad ?? (source.kind === "plan" ? knownBadOf(source.plan) : null);
  const folder = regressionFolder(input.root, input.name ?? nameOf(source, knownBad));
  const { file, beside } =
    source.kind === "history"
      ? makeHistory(source.file, input.reading)
      : await makeOfPlan(source.plan, knownBad, folder, input);
  const regression = { ...file, title: input.title ?? (knownBad === null ? null : storyOf(knownBad)) ?? file.title };
  writeRegression(folder, { file: regression, beside });
  return { folder, regression };
}

async function makeOfPlan(
  source: Plan,
  knownBad: string | null,
  folder: string,
  input: AddInput,
): Promise<MadeRegression> {
  const { from, measure } = input;
  if (knownBad === null)
    throw new UsageError(
      `${from} names no planted bug: nothing would show that the regression can still see its bug`,
      "fix the system, and give a patch that reverts the fix: --known-bad PATCH.json (docs/ci.md)",
    );
  // A patch is copied into the folder. A module stays with its dependencies.
  const isPatch = isPath(knownBad) && !isModule(knownBad);
  const stored = isPatch ? basename(knownBad) : isPath(knownBad) ? relative(folder, knownBad) : knownBad;
  const patches = isPatch ? [{ name: stored, from: knownBad }] : [];
  const plan: Plan = { ...withKnownBad(source, null), build: null };
  const { on, seed } = plan;
  if (on === "stdio") throw new UsageError("a run of a program cannot be a regression");
  if (measure === null && on === "simulation") {
    const { file, beside } = await makeSchedule(from, plan, { knownBad, stored });
    return { file, beside: [...patches, ...beside] };
  }
  // Run exactly the plan that will be stored.
  const temporary = scratchFolder("plan");
  try {
    const planFile = join(temporary, "plan.json");
    writeJson(planFile, plan);
    const file =
      measure === null && on !== "simulation"
        ? await makeCampaign(from, { on: on as "local" | "docker", seed, planFile, knownBad }, input)
        : await makePerformance(from, { plan, planFile, knownBad, measure: measure ?? "latency" }, input);
    return {
      file: { ...file, known_bad: stored } as RegressionFile,
      beside: [...patches, { name: "plan.json", json: plan }],
    };
  } finally {
    rmSync(temporary, { recursive: true, force: true });
  }
}

const planOfReplay = (path: string): Plan => unpackPlan(readReplayFile(path), processFolder());

function sourceOf(path: string): Source {
  const isFolder = statSync(path, { throwIfNoEntry: false })?.isDirectory() ?? false;
  if (!isFolder) return isReplay(path) ? { kind: "plan", plan: planOfReplay(path) } : { kind: "history", file: path };
  const [replay, plan, history] = ["replay.json", "plan.json", "history.jsonl"].map((name) => join(path, name));
  if (replay !== undefined && existsSync(replay)) return { kind: "plan", plan: planOfReplay(replay) };
  if (plan !== undefined && existsSync(plan)) return { kind: "plan", plan: checkedPlan(readJson(plan), plan) };
  if (history !== undefined && existsSync(history)) return { kind: "history", file: history };
  throw new UsageError(`${path} holds no run`, "looked for replay.json, plan.json and history.jsonl");
}

function isReplay(path: string): boolean {
  try {
    const bytes = readBounded(path, maxBytesOf.text);
    // Only a history may be larger than a document.
    return (
      bytes.length <= maxBytesOf.document &&
      fieldOf(JSON.parse(bytes.toString()) as JsonValue, "format") === "minos-replay"
    );
  } catch (error) {
    if (error instanceof SyntaxError) return false;
    throw new UsageError(`${path} cannot be read: ${messageOf(error)}`);
  }
}

function nameOf(source: Source, knownBad: string | null): string {
  const stem = (path: string): string => basename(path).replace(/\.[a-z]+$/, "");
  const words =
    source.kind === "history"
      ? stem(source.file)
      : `${knownBad === null ? "run" : stem(knownBad)}-seed-${source.plan.seed}`;
  return words.toLowerCase().replaceAll(/[^a-z0-9]+/g, "-");
}
