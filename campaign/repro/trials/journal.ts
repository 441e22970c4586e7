// Keeps the runs of a search in a file, one line for each, so that a command can go on after an interruption.
//
// A journal holds faults and counts, and no code. A plan is always made anew from it and from the plan of the find. So
// a journal that came with somebody else's run cannot start anything that the run itself could not.
import { createHash } from "node:crypto";
import { appendFileSync, existsSync, mkdirSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import * as v from "valibot";
import { orUsageError, UsageError } from "../../../common/index.js";
import { parseContent } from "../../../plan/index.js";
import { conditionsSchema, convertedThresholds, droppedPartsOf, readStoredText } from "../../../run/index.js";
import { parseRecordedFault } from "../injected-faults.js";
import type { Find } from "./find.js";
import { ends } from "./outcome.js";
import { stages, type Attempt } from "./search.js";

/** An attempt, with what is needed to tell later whether it is still evidence. */
export type Entry = Attempt & {
  /** The `build` of the find when the run was made. */
  readonly build: string;
  /** The classes that counted as the failure. */
  readonly classes: readonly string[];
};

const count = v.pipe(v.number(), v.safeInteger(), v.minValue(0));
const strings = v.array(v.string());
const anyFault = v.custom<Attempt["candidate"]["injected"][number]["fault"]>((value) => isFault(value), "no fault");

const entrySchema = v.looseObject({
  stage: v.picklist(stages),
  passes: count,
  candidate: v.looseObject({
    injected: v.array(
      v.looseObject({ index: count, fault: anyFault, targets: strings, startNs: v.number(), endNs: v.number() }),
    ),
    workloads: v.pipe(strings, v.minLength(1)),
    modelWrites: v.optional(strings),
    keepsTimes: v.boolean(),
    loopsAll: v.boolean(),
    ratePerS: v.union([v.number(), v.literal("max")]),
    thresholds: v.nullable(v.string()),
  }),
  end: v.picklist(ends),
  trials: v.array(strings),
  seenAfterTrials: v.nullable(count),
  symptom: v.nullable(v.object({ class: v.string(), workload: v.nullable(v.string()) })),
  failure: v.optional(
    v.object({
      message: v.string(),
      conditions: v.optional(conditionsSchema),
      isSplitBrain: v.optional(v.boolean()),
      hasMinorityAnswer: v.optional(v.boolean()),
    }),
  ),
  otherViolations: v.optional(strings),
  downgraded: v.optional(v.string()),
  requests: v.optional(v.array(v.object({ link: v.string(), kind: v.string() }))),
  tookMs: v.number(),
  summary: v.string(),
  report: v.nullable(v.string()),
  build: v.string(),
  classes: strings,
});

function isFault(value: unknown): boolean {
  try {
    parseRecordedFault(value as never, null);
    return true;
  } catch {
    return false;
  }
}

export class Journal {
  constructor(
    readonly file: string,
    private readonly find: Find,
  ) {}

  /**
   * The runs that have looked for the same failure as the find does now. A line that is no JSON was cut short by a
   * kill, and is left out. Throws UsageError if a line is damaged in another way.
   */
  read(): readonly Entry[] {
    if (!existsSync(this.file)) return [];

    const values = readStoredText(this.file).split("\n").flatMap(parsedOrNothing);
    const entries = values.map((value) => {
      parseContent(entrySchema, value, this.file);

      // The name of a workload can be the path of a module, so only those of the find itself may pass.
      const entry = value as Entry;
      const foreign = entry.candidate.workloads.find((name) => !this.find.plan.workload.name.split(",").includes(name));
      if (foreign !== undefined)
        throw new UsageError(
          `${this.file} is damaged: it names the workload ${foreign}, which the run does not have`,
          "delete this file, and run the command again",
        );
      return entry;
    });
    return entries.filter(({ classes }) => classes.join() === this.find.signature.classes.join()).flatMap(converted);
  }

  /** The runs that were made with the build that would run now. A search can go on from these. */
  ofThisBuild(): readonly Entry[] {
    return this.read().filter(({ build }) => build === this.find.build);
  }

  /** The runs that were made with the latest build that has shown the failure. */
  withBug(): readonly Entry[] {
    const entries = this.read();
    const lastFailure = entries.findLast(({ end }) => end === "failed");
    return entries.filter(({ build }) => build === lastFailure?.build);
  }

  remove(): void {
    rmSync(this.file, { force: true });
  }

  /** Throws UsageError if the file cannot be written. */
  append(attempt: Attempt): void {
    const entry: Entry = { ...attempt, build: this.find.build, classes: this.find.signature.classes };
    orUsageError(`${this.file} cannot be written`, () => {
      mkdirSync(dirname(this.file), { recursive: true });
      // The line break comes first, so that a line which a kill has cut short does not spoil this one.
      appendFileSync(this.file, `\n${JSON.stringify(entry)}`);
    });
  }
}

/** A run of an earlier build that had a threshold which Minos has dropped says nothing about the runs without it. */
function converted(entry: Entry): readonly Entry[] {
  const { thresholds } = entry.candidate;
  if (droppedPartsOf({ thresholds }).length > 0) return [];
  return [{ ...entry, candidate: { ...entry.candidate, thresholds: convertedThresholds(thresholds) } }];
}

function parsedOrNothing(line: string): readonly unknown[] {
  try {
    return [JSON.parse(line)];
  } catch {
    return [];
  }
}

/** The folder in which `minos shrink` keeps its plan, its runs and its journal. */
export const shrinkFolderOf = ({ folder }: Pick<Find, "folder">): string => join(folder, "shrink");

/** The journal of `minos shrink`. The other commands begin with what it has learned. */
export const shrinkJournalOf = (find: Find): Journal => new Journal(join(shrinkFolderOf(find), "attempts.jsonl"), find);

/**
 * The folder for the files that belong to repeats. `minos ci add` also makes its runs there, so that the link `latest` of the results
 * folder stays on the failed run, and the same command can go on after an interruption.
 */
export const repeatsFolderIn = (resultsFolder: string): string => join(resultsFolder, "repeats");

/** The journal of another command, which lies in the results folder. `purpose` tells the journals of one find apart. */
export function journalIn(resultsFolder: string, find: Find, purpose: string): Journal {
  const hash = createHash("sha256").update(`${find.folder} ${purpose}`).digest("hex").slice(0, 16);
  return new Journal(join(repeatsFolderIn(resultsFolder), `${hash}.jsonl`), find);
}
