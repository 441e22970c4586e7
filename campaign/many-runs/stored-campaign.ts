// Reads the files of a stored campaign. The schemas name the fields that readers rely on, and each
// reader throws DamagedFile.
import * as v from "valibot";
import { lieKinds } from "../../lies/lies.js";
import { exitCodes } from "../../run/exit-code.js";
import { readStored } from "../../run/stored-runs/damage.js";
import { validitySchema, withKnownMeasures } from "../../run/stored-runs/run-files.js";
import type { CampaignHeader } from "./campaign-record.js";
import type { CampaignSummary } from "./campaign-summary.js";
import type { CanarySummary } from "./canary-summary.js";

const text = v.string();
const number = v.number();
/** Readers loop over runs and shards, so their number has a limit. */
const count = v.pipe(number, v.integer(), v.minValue(0), v.maxValue(10_000_000));
const exitCode = v.picklist(Object.values(exitCodes));
const lie = v.picklist(Object.keys(lieKinds));
const shard = v.nullable(
  v.pipe(
    v.object({ index: count, of: count }),
    v.check(({ index, of }) => index >= 1 && index <= of),
  ),
);
const cell = {
  workload: v.nullable(text),
  nemesis: v.nullable(text),
  mutant: v.nullable(text),
  seed: v.nullable(number),
  on: v.nullish(text),
};

const machine = v.object({ name: text, processors: number, busy_share: v.nullable(number), load_average: number });

const runDocument = <Fields extends v.ObjectEntries>(more: Fields) =>
  v.pipe(
    v.looseObject({
      summary: v.optional(text),
      report: v.optional(text),
      counts: v.optional(v.object({ ok: number, fail: number, info: number })),
      violations: v.optional(
        v.array(v.object({ class: text, fingerprint: v.optional(text), sentence: v.optional(text) })),
      ),
      unknown: v.optional(v.array(v.object({ code: text, sentence: text }))),
      coverage: v.optional(v.object({ seen: v.array(text), possible: v.array(text) })),
      machine: v.optional(machine),
      ...more,
    }),
    v.check((document) => v.is(withKnownMeasures, document)),
  );

/** What a summary takes from the verdict or the output of a run. */
export const runDocumentSchema = runDocument({ valid: v.optional(validitySchema), seed: v.optional(number) });

const headerSchema = v.object({
  version: v.literal(1),
  name: text,
  hash: text,
  plans: v.array(v.object({})),
  cells: v.pipe(v.array(v.object({ ...cell, entry: v.optional(count) })), v.nonEmpty()),
  canary: v.boolean(),
  parallel: v.nullable(v.pipe(count, v.minValue(1))),
  time_ms: v.nullable(number),
  shard,
  flags: v.array(text),
  words: v.record(text, text),
  build: v.nullable(text),
});

const staleness = v.object({ bins: v.array(v.object({ told: number, caught: number })) });
const outcome = v.object({ caught: v.boolean(), told: number, staleness: v.nullish(staleness) });
const canarySchema = v.object({
  caught: count,
  of: count,
  not_finished: v.array(lie),
  not_applicable: v.array(v.object({ lie, why: text })),
  lies: v.array(v.object({ lie, outcome: v.nullable(outcome) })),
});

const summarySchema = v.object({
  version: v.literal(1),
  campaign: v.object({ name: text, hash: text, runs: count, canary: v.boolean() }),
  shard,
  valid: validitySchema,
  stopped: v.nullable(text),
  results: v.array(
    runDocument({
      ...cell,
      run: count,
      title: text,
      exit_code: v.nullable(exitCode),
      attempts: count,
      duration_ms: number,
      starved_before: v.optional(runDocument({ duration_ms: number })),
    }),
  ),
  canary: v.nullable(canarySchema),
});

const at = v.pipe(text, v.isoTimestamp());
/** The type of the line that begins a session. Stored records fix its spelling. */
export const sessionBegins = "sitting";
export const recordLineSchema = v.variant("type", [
  v.object({ type: v.literal(sessionBegins), at }),
  v.object({ type: v.literal("started"), at, cell: count, pid: v.pipe(number, v.integer(), v.minValue(1)) }),
  v.object({
    type: v.literal("ended"),
    at,
    cell: count,
    final: v.boolean(),
    exitCode,
    document: v.nullable(runDocumentSchema),
    durationMs: number,
    stderrTail: text,
  }),
]);

export const readHeader = (path: string) => readStored(path, headerSchema) as CampaignHeader;
export const readSummary = (path: string) => readStored(path, summarySchema) as CampaignSummary;
export const readCanary = (path: string) => readStored(path, canarySchema) as CanarySummary;
