// The plan and the verdict of a stored run. The schemas name the fields that readers rely on.
import { createHash, randomUUID, type Hash } from "node:crypto";
import { closeSync, existsSync, openSync, readSync } from "node:fs";
import * as v from "valibot";
import { describeMeasure, strengthOf, verdictVersion, type Verdict } from "../../checker/index.js";
import { syncToDisk, writeAtomically } from "../../common/index.js";
import { maskedValue } from "../../history/index.js";
import { storedOptionSchemas } from "../prepare/options/options.js";
import type { Plan } from "../../cluster/index.js";
import { DamagedFile, orDamage, readStored, withStoredFile } from "./damage.js";
import type { RunDirectory } from "./results-folder.js";

const text = v.string();
const number = v.number();
const named = { name: text, options: v.looseObject({}) };

/** The format version of a stored plan. */
export const planVersion = 2;

/** A complete plan, in a run's folder or in a replay file. docs/schemas/plan.schema.json comes from it. */
export const planSchema = v.object({
  version: v.literal(planVersion),
  ...storedOptionSchemas,
  build: v.nullable(text),
  workload: v.object(named),
  nemesis: v.object({ ...named, faults: v.array(v.object({})) }),
  requirements: v.record(text, number),
  requirements_not_asked: v.optional(v.record(text, text)),
  checker: v.object({ time_ms: number, memory_mb: number }),
});

export const validitySchema = v.union([v.boolean(), v.literal("unknown")]);

const measuresSchema = v.array(
  v.looseObject({
    value: v.nullable(number),
    subject: v.nullable(v.union([v.object({ node: text }), v.object({ fault: number })])),
    bound: v.nullable(v.object({ kind: text, value: v.nullish(number) })),
  }),
);

/** A document whose test strength this version of Minos can show. */
export const withKnownMeasures = v.custom((document) => {
  try {
    const measures = strengthOf(document as object);
    measures.forEach(describeMeasure);
    return v.is(measuresSchema, measures);
  } catch {
    return false;
  }
});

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

/** Throws DamagedFile. */
export const readStoredPlan = ({ planFile }: RunDirectory): Plan =>
  readStored(planFile, planSchema, planVersion) as Plan;

/** An operation takes up to 9 bytes in a linearization, and a verdict must stay below `maxBytesOf.document`. */
const maxOperationsWithOrders = 10_000_000;

/** Writes the verdict with the hash of the history, which goes to the disk first. */
export function storeVerdict(
  { historyFile, verdictFile }: RunDirectory,
  verdict: Verdict,
  historySha256 = sha256Of(historyFile),
): void {
  syncToDisk(historyFile);
  // A linearization takes one line. With a line for each number, it would be most of the file.
  const orders: unknown[] = [];
  const mark = randomUUID();
  const keepsOrders = verdict.counts.operations <= maxOperationsWithOrders;
  const marked = (name: string, value: unknown): unknown => {
    if (name !== "linearization" || !Array.isArray(value)) return value;
    if (!keepsOrders) return null;
    orders.push(value);
    return mark;
  };
  const pieces = `${JSON.stringify({ ...maskedValue(verdict), historySha256 }, marked, 2)}\n`.split(`"${mark}"`);
  writeAtomically(verdictFile, joined(pieces, orders));
}

function* joined(pieces: readonly string[], between: readonly unknown[]): Generator<string> {
  for (const [at, piece] of pieces.entries()) yield at < between.length ? piece + JSON.stringify(between[at]) : piece;
}

/** Throws DamagedFile, also if the verdict is about another history than the stored one. */
export function readStoredVerdict({ historyFile, verdictFile }: RunDirectory): Verdict {
  const verdict = readStored(verdictFile, verdictSchema, verdictVersion) as Verdict;
  if (verdict.historySha256 === undefined) {
    const warning = "verdict.json has no hash of its history, so Minos cannot tell whether the history has changed";
    return { ...verdict, warnings: [...verdict.warnings, warning] };
  }
  if (verdict.historySha256 !== withStoredFile(historyFile, () => sha256Of(historyFile)))
    throw new DamagedFile(historyFile, "has changed since the run was judged", "minos report judges it again");
  return verdict;
}

/** A run with a plan but neither verdict nor damage is under way, or was killed. */
export type RunFiles =
  | { readonly plan: Plan; readonly verdict: Verdict | null; readonly damage: null }
  | { readonly plan: Plan | null; readonly verdict: null; readonly damage: DamagedFile };

/** Reads what a list needs. Throws only if the process itself cannot read files. */
export function readRunFiles(directory: RunDirectory): RunFiles {
  const plan = orDamage(() => readStoredPlan(directory));
  if (plan instanceof DamagedFile) return { plan: null, verdict: null, damage: plan };
  const verdict = existsSync(directory.verdictFile) ? orDamage(() => readStoredVerdict(directory)) : null;
  return verdict instanceof DamagedFile ? { plan, verdict: null, damage: verdict } : { plan, verdict, damage: null };
}

/** A file's hash in hexadecimal. */
export const sha256Of = (path: string): string => hashOf(path).digest("hex");

/** Reads in pieces, because a history can have gigabytes. */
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
