// Reads and writes `plan.json` and `verdict.json` of a stored run. The schemas check only the fields that readers rely
// on. A verdict is stored with the hash of its history, so it is never shown for a history that has changed since.
import { createHash, randomUUID, type Hash } from "node:crypto";
import { closeSync, existsSync, openSync, readSync } from "node:fs";
import * as v from "valibot";
import { describeMeasure, strengthOf, verdictVersion, type Verdict } from "../../checker/index.js";
import { syncToDisk, writeAtomically } from "../../common/index.js";
import { maskedValue, withCurrentCauses } from "../../history/index.js";
import { storedOptionSchemas } from "../prepare/options/options.js";
import type { Plan } from "../prepare/plan.js";
import { DamagedFile, orDamage, readStored, withStoredFile } from "./damage.js";
import { convertedPlan, planVersion } from "./earlier-plans.js";
import type { RunDirectory } from "./results-folder.js";
import { messageOf } from "../../common/index.js";
import { parseSchedule } from "../../nemesis/index.js";

const text = v.string();
const number = v.number();
const nameAndOptions = { name: text, options: v.looseObject({}) };

/** A complete plan, in a run's folder or in a replay file. docs/schemas/plan.schema.json comes from it. */
export const planSchema = v.object({
  version: v.literal(planVersion),
  ...storedOptionSchemas,
  build: v.nullable(text),
  workload: v.object(nameAndOptions),
  nemesis: v.object({
    ...nameAndOptions,
    type: v.optional(v.picklist(["trials", "overlapping"])),
    trials: v.optional(v.array(v.object({}))),
    faults: v.optional(v.array(v.object({}))),
  }),
  requirements: v.record(text, number),
  assumed_recovery_bound_ms: v.optional(v.number()),
  requirements_not_asked: v.optional(v.record(text, text)),
  extensions: v.optional(v.array(text)),
  experiments: v.optional(v.record(text, v.unknown())),
  checker: v.object({ time_ms: number, memory_mb: number }),
});

export const validitySchema = v.union([v.boolean(), v.literal("unknown")]);

/** The measures of test strength in a verdict, such as the number of confirmed faults, each with its required bound. */
const measuresSchema = v.array(
  v.looseObject({
    value: v.nullable(number),
    subject: v.nullable(v.union([v.object({ node: text }), v.object({ fault: number })])),
    bound: v.nullable(v.object({ kind: text, value: v.nullish(number) })),
  }),
);

/**
 * Accepts a verdict, or a run's JSON output, only if this version of Minos knows all its measures of test strength.
 * Otherwise a later attempt to describe one would throw.
 */
export const withKnownMeasures = v.custom((document) => {
  try {
    const measures = strengthOf(document as object);
    measures.forEach(describeMeasure);
    return v.is(measuresSchema, measures);
  } catch {
    return false;
  }
});

/** The result for one key. Its linearization lists the indexes of its operations in a legal order. */
const keySchema = v.object({ linearization: v.nullable(v.array(number)) });
const verdictFields = {
  valid: validitySchema,
  summary: text,
  violations: v.array(v.object({ class: text, fingerprint: text, message: text, operations: v.array(number) })),
  unknown: v.array(v.object({ code: text, message: text })),
  warnings: v.array(text),
  checkers: v.array(v.object({ checker: text, keys: v.optional(v.array(keySchema)) })),
  limitations: v.array(text),
  notTested: v.optional(v.array(v.object({ id: text, message: text }))),
  tested: v.optional(v.array(v.object({ id: text, message: text }))),
  counts: v.object({ operations: number, ok: number, fail: number, info: number }),
  historySha256: v.optional(text),
};
const verdictSchema = v.pipe(
  v.looseObject({ version: v.literal(verdictVersion), ...verdictFields, strength: measuresSchema }),
  v.check((verdict) => (verdict.valid !== true || verdict.violations.length === 0) && v.is(withKnownMeasures, verdict)),
);

/** Reads and checks a run's `plan.json`. Throws DamagedFile. */
export function readStoredPlan({ planFile }: RunDirectory): Plan {
  const plan = convertedPlan(readStored(planFile, planSchema, planVersion)) as Plan;
  try {
    return { ...plan, nemesis: parseSchedule(plan.nemesis, null) };
  } catch (error) {
    throw new DamagedFile(planFile, `is damaged: ${messageOf(error)}`);
  }
}

/**
 * The verdict of a run with more operations than this is stored without its linearizations. They take up to 9 bytes for
 * each operation, and the file must stay below `maxBytesOf.document` to be read again.
 */
const maxOperationsWithLinearizations = 10_000_000;

/**
 * Writes `verdict.json` with the hash of the history. The history is synced first, so that a power cut cannot leave
 * a verdict without the history that it is about.
 */
export function storeVerdict(
  { historyFile, verdictFile }: RunDirectory,
  verdict: Verdict,
  historySha256 = sha256Of(historyFile),
): void {
  syncToDisk(historyFile);

  // Indented JSON would give each number of a linearization a line, and these would be most of the file. So each
  // linearization is replaced by a mark, and is put back afterwards as a single line.
  const linearizations: unknown[] = [];
  const mark = randomUUID();
  const keepsLinearizations = verdict.counts.operations <= maxOperationsWithLinearizations;
  const replaceLinearization = (name: string, value: unknown): unknown => {
    if (name !== "linearization" || !Array.isArray(value)) return value;
    if (!keepsLinearizations) return null;
    linearizations.push(value);
    return mark;
  };

  const json = JSON.stringify({ ...maskedValue(verdict), historySha256 }, replaceLinearization, 2);
  const pieces = `${json}\n`.split(`"${mark}"`);
  writeAtomically(verdictFile, interleave(pieces, linearizations));
}

/** Yields the pieces of text, with one of the values as JSON after each. */
function* interleave(pieces: readonly string[], values: readonly unknown[]): Generator<string> {
  for (const [index, piece] of pieces.entries()) {
    yield index < values.length ? piece + JSON.stringify(values[index]) : piece;
  }
}

/** Reads and checks a run's `verdict.json`. Throws DamagedFile, also if the history has changed since it was judged. */
export function readStoredVerdict({ historyFile, verdictFile }: RunDirectory): Verdict {
  const verdict = withCurrentCauses(readStored(verdictFile, verdictSchema, verdictVersion) as Verdict);
  if (verdict.historySha256 === undefined) {
    const warning = "verdict.json has no hash of its history, so Minos cannot tell whether the history has changed";
    return { ...verdict, warnings: [...verdict.warnings, warning] };
  }
  if (verdict.historySha256 !== withStoredFile(historyFile, () => sha256Of(historyFile)))
    throw new DamagedFile(historyFile, "has changed since the run was judged", "run minos report to judge it again");
  return verdict;
}

/**
 * A run's plan and verdict, or why one of them cannot be read. A run with neither a verdict nor damage is still under
 * way, or was killed.
 */
export type RunFiles =
  | { readonly plan: Plan; readonly verdict: Verdict | null; readonly damage: null }
  | { readonly plan: Plan | null; readonly verdict: null; readonly damage: DamagedFile };

/**
 * Reads a run's plan and verdict for a listing. A damaged file is reported in the result. Only other errors, such as
 * EMFILE, are thrown.
 */
export function readRunFiles(directory: RunDirectory): RunFiles {
  const plan = orDamage(() => readStoredPlan(directory));
  if (plan instanceof DamagedFile) return { plan: null, verdict: null, damage: plan };
  const verdict = existsSync(directory.verdictFile) ? orDamage(() => readStoredVerdict(directory)) : null;
  return verdict instanceof DamagedFile ? { plan, verdict: null, damage: verdict } : { plan, verdict, damage: null };
}

/** A file's hash in hexadecimal. */
export const sha256Of = (path: string): string => hashOf(path).digest("hex");

/**
 * Feeds a file into a SHA-256 hash, which is not yet digested. Reads in pieces, because a history can have gigabytes.
 */
export function hashOf(path: string): Hash {
  const hash = createHash("sha256");
  const piece = Buffer.allocUnsafe(2 ** 18);
  const file = openSync(path, "r");
  try {
    for (let bytes = readSync(file, piece); bytes > 0; bytes = readSync(file, piece))
      hash.update(piece.subarray(0, bytes));
  } finally {
    closeSync(file);
  }
  return hash;
}
