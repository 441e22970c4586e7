// Judges a recorded history, for `minos check FILE`. It takes the document that the reader has made of the file
// (history/document.ts).
//
// The file may come from another tool, and may leave much unsaid. Minos infers what it can: the model
// (`choose-model.ts`), the initial value (`unstated-initial.ts`) and the final reads (`final-reads.ts`). Where the verdict
// would depend on a guess, it is unknown, and comes with advice on the options that would settle it.
import {
  inferInitialValue,
  judge,
  modelNamed,
  notJudged,
  refusedOperation,
  severalWorkloads,
  type AnyModel,
  type Verdict,
  type WatchedLimits,
} from "../../checker/index.js";
import {
  historyDocument,
  ignoredFunction,
  type Ambiguity,
  type HeaderWorkload,
  type HistoryDocument,
  type HistoryEvent,
  type JsonValue,
  type Operation,
  type ReadonlyList,
} from "../../history/index.js";
import { checkerOfModel, checkerOfWorkload, checkerOfWorkloads, fileModelNamed } from "../checkers.js";
import { assumedOf, type Assumed } from "./assumed.js";
import { formatOptions, whyConvergenceIsUnused, type Asked } from "./check-command.js";
import { chooseModel, refuseUnusedOption, type Advice, type ChosenModel, type Refusal } from "./choose-model.js";
import { withFinalReads } from "./final-reads.js";
import { objectKind } from "./object-kind.js";
import { chooseOwnModel, modelExpectsOtherNames, withNamesOfFile } from "./own-model.js";
import { inputOfRun } from "./own-run.js";
import { asUnknown, judgeFromInferred, withoutBlameForInitial } from "./unstated-initial.js";
import type { ObjectKind } from "./detector.js";

export interface DocumentSettings {
  /** The user's options. They override any guess. */
  readonly asked: Asked;
  /** The model of the user's module, if `asked.model` is the path of one. */
  readonly ownModel?: AnyModel | undefined;
  /** The time and the memory that the check may take. */
  readonly budget: WatchedLimits;
  /**
   * To measure how strong a valid history is, `judge` plants errors in copies of it, and counts how many the checker
   * finds. `count` is the number of such copies. Default: that of `judge`.
   */
  readonly corruptions?: { readonly count?: number };
  /** Whether the verdict leaves out the latencies and the concurrency. Default: false. */
  readonly omitsFigures?: boolean;
}

export interface JudgedDocument {
  /** The history in the form that was judged. */
  readonly document: {
    readonly events: ReadonlyList<HistoryEvent>;
    readonly operations: ReadonlyList<Operation>;
    /** Where the operation with this index ends in the file, such as "line 12". Null if that is not known. */
    readonly placeOf: ((operation: number) => string) | null;
  };
  readonly verdict: Verdict;
  /** What the verdict rests on, such as the model and the initial value. */
  readonly assumed: Assumed;
  /** Other options that the user may have meant. */
  readonly advice: readonly Advice[];
}

/** Judges a history. A file that can be read in two ways gets a verdict only if both readings give the same. */
export function judgeDocument(document: HistoryDocument, settings: DocumentSettings): JudgedDocument {
  const beganMs = performance.now();
  let judged = withVerdictOfRun(warnOfIgnoredFunctions(judgeReading(document, settings), settings.asked), document);

  for (const ambiguity of document.ambiguities) {
    // `other` is absent if no model could judge the second reading. A violation is then in doubt, but any other verdict
    // stands.
    if (ambiguity.other === undefined && judged.verdict.valid !== false) continue;

    const otherReading = ambiguity.other?.();
    const remainingMs = Math.max(1, (settings.budget.timeMs ?? Infinity) - (performance.now() - beganMs));
    const remaining = { ...settings, budget: { ...settings.budget, timeMs: remainingMs } };
    // The other reading may be ambiguous itself, so this call is recursive.
    const isReadable = otherReading !== undefined && !(otherReading instanceof Error);
    const second = isReadable ? judgeDocument(otherReading, remaining) : null;

    if (second?.verdict.valid !== judged.verdict.valid) {
      // If one of the two checks ran out of time or memory, it is not known whether the readings differ. That unknown
      // verdict is then the result.
      if (isOutOfBudget(judged)) return judged;
      if (second !== null && isOutOfBudget(second)) return second;
      return refuse(document, { why: ambiguity.problem, advice: adviceOn(ambiguity, settings.asked) });
    }

    // A violation that only one of the readings shows is in doubt.
    if (second.verdict.violations.length < judged.verdict.violations.length) judged = second;
  }
  return judged;
}

/** The advice must keep the `--field` options that the user gave, so each suggested one is added to them. */
function adviceOn({ choices }: Ambiguity, asked: Asked): readonly Advice[] {
  return choices.map(({ when, options }) => ({
    when,
    options: options.fields ? { ...options, fields: { ...asked.fields, ...options.fields } } : options,
  }));
}

const isOutOfBudget = ({ verdict }: JudgedDocument) => verdict.valid !== false && verdict.unknown[0]?.code === "budget";

/** Judges one reading of a file. */
function judgeReading(original: HistoryDocument, settings: DocumentSettings): JudgedDocument {
  if (original.header?.workloads !== undefined) return judgeWorkloads(original, settings, original.header.workloads);
  if (settings.ownModel !== undefined) return judgeByOwnModel(original, settings, settings.ownModel);

  const unusedConvergence = whyConvergenceIsUnused(settings.asked, original.header?.consistency);
  if (unusedConvergence !== null) return refuse(original, { why: unusedConvergence, advice: [] });

  const judgedByWorkload = judgeByWorkload(original, settings);
  if (judgedByWorkload !== null) return judgedByWorkload;

  const detectKind = (): ObjectKind => objectKind(original.packed, original.initial);
  // Some tests record the adds of a set as writes.
  const recordsAddsAsWrites =
    original.model === "set" &&
    original.packed.hasFunction("put") &&
    detectKind().choices.some(({ model }) => model === "set");
  const document = recordsAddsAsWrites ? withWritesAsAdds(original) : original;

  const chosen = chooseModel(document, detectKind, settings.asked);
  if ("why" in chosen) return refuse(document, chosen);

  const judgeFrom = (initial: JsonValue): JudgedDocument =>
    resultOf(document, { ...chosen, initial }, runChecker(document, settings, { ...chosen, initial }));
  const isInitialStated = document.header !== null || settings.asked.initial !== undefined;
  if (isInitialStated) return judgeFrom(chosen.initial);

  const inferred = inferInitialValue(document.packed, chosen.model, chosen.initial);
  if (inferred !== undefined) return judgeFromInferred(inferred, "the first reads", judgeFrom);
  return withoutBlameForInitial(judgeFrom(chosen.initial), settings.asked, judgeFrom);
}

/** Judges the history of a run with several workloads, each by the model that the header names for it. */
function judgeWorkloads(
  document: HistoryDocument,
  settings: DocumentSettings,
  workloads: readonly HeaderWorkload[],
): JudgedDocument {
  const flags = formatOptions(settings.asked);
  if (flags !== "") {
    const why = `the run had several workloads, and its header says how each is judged; leave out ${flags}`;
    return refuse(document, { why, advice: [] });
  }

  const checker = checkerOfWorkloads(workloads);
  if (checker === null)
    return refuse(document, { why: "its header names a model that Minos does not know", advice: [] });

  const chosen = { model: severalWorkloads, initial: document.initial, checker };
  return resultOf(document, chosen, runChecker(document, settings, chosen));
}

/** Judges a history by the user's model. A violation counts only if it does not depend on the names of functions. */
function judgeByOwnModel(document: HistoryDocument, settings: DocumentSettings, model: AnyModel): JudgedDocument {
  const chosen = chooseOwnModel(document, model, settings.asked);
  if ("why" in chosen) return refuse(document, chosen);

  const judged = resultOf(document, chosen, runChecker(document, settings, chosen));
  const renamed = judged.verdict.valid === true || isOutOfBudget(judged) ? null : withNamesOfFile(document);
  if (renamed === null) return judged;

  const withOtherNames = resultOf(renamed, chosen, runChecker(renamed, settings, chosen));
  const expectsOtherNames =
    withOtherNames.verdict.valid === true ||
    (judged.verdict.valid === "unknown" && withOtherNames.verdict.valid === false);
  if (expectsOtherNames) return refuse(document, modelExpectsOtherNames);
  return isOutOfBudget(withOtherNames) ? withOtherNames : judged;
}

/**
 * Judges a stored run by the checker of the workload that `--model` names, which may check more than the run's model
 * does. Returns null if `--model` names no such workload, or if a model of the same name fits the history.
 */
function judgeByWorkload(document: HistoryDocument, settings: DocumentSettings): JudgedDocument | null {
  const { header, packed, initial } = document;
  const { model: name, ...otherOptions } = settings.asked;
  if (header === null || name === undefined || name === header.model) return null;
  if (refuseUnusedOption(document, otherOptions, { model: header.model, initial }) !== null) return null;

  const checker = checkerOfWorkload(name, header.model);
  if (checker === null) return null;
  const modelOfSameName = modelNamed(name);
  if (modelOfSameName !== null && refusedOperation(packed, modelOfSameName) === null) return null;

  const chosen = { model: header.model, initial, checker };
  return resultOf(document, chosen, runChecker(document, { ...settings, asked: otherOptions }, chosen));
}

function runChecker(original: HistoryDocument, { asked, ...limits }: DocumentSettings, chosen: ChosenModel): Verdict {
  const checker = chosen.checker ?? checkerOfModel(chosen.model);
  if (checker === null) throw new Error(`Minos chose the model ${chosen.model}, but has no checker for it`);

  const mustInferFinalReads = original.header === null && fileModelNamed(chosen.model)?.needsFinalReads === true;
  const { document, ...finalReadInput } = mustInferFinalReads
    ? withFinalReads(original, checker)
    : { document: original };

  const warnings = [...document.warnings];
  if (document.torn !== null) warnings.push(`line ${document.torn.line} is incomplete, so Minos left it out`);

  return judge({
    mode: "history",
    events: document.packed,
    checker,
    initial: chosen.initial,
    consistency: asked.consistency,
    convergence: asked.convergence,
    format: document.format,
    clock: document.reading.clock,
    placeOf: document.placeOf,
    ...limits,
    ...finalReadInput,
    ...inputOfRun(document, asked),
    warnings,
  });
}

/** Puts a verdict together with its history and its assumptions. `chosen` is null if no model judged the history. */
function resultOf(
  document: HistoryDocument,
  chosen: ChosenModel | null,
  verdict: Verdict,
  advice: readonly Advice[] = [],
): JudgedDocument {
  const { packed } = document;
  // No model gets to see a history whose extension is missing.
  const isJudged = !verdict.unknown.some(({ cause }) => cause === "missing-extension");
  const assumed = assumedOf(document, isJudged ? chosen : null);
  const placeOf = (index: number): string => {
    const { callEvent = 0, returnEvent = null } = packed.at(index) ?? {};
    return `line ${document.placeOf(returnEvent ?? callEvent).line}`;
  };
  return { document: { events: packed.events, operations: packed, placeOf }, verdict, assumed, advice };
}

/** The result for a history that is not judged. Its verdict is unknown. */
function refuse(document: HistoryDocument, { why, advice }: Refusal): JudgedDocument {
  return resultOf(document, null, notJudged({ code: "not-applicable", message: why }, document), advice);
}

/**
 * Makes a valid history unknown if the run that wrote it was not valid. A run's history.edn lacks its phases, statuses
 * and logs, so it cannot show every reason for the run's verdict.
 */
export function withVerdictOfRun(judged: JudgedDocument, file: Pick<HistoryDocument, "isRunNotValid">): JudgedDocument {
  if (file.isRunNotValid !== true || judged.verdict.valid !== true) return judged;

  const message = `the run that wrote this file was not valid, for a reason that this format cannot hold: check its history.jsonl, or pass --field minos/verdict=ignored to judge only the operations`;
  return { ...judged, verdict: asUnknown(judged.verdict, message) };
}

/**
 * Adds a warning to a violation if the user had the operations of some functions ignored. Minos cannot know whether
 * those operations wrote, and if they did, the violation may be false.
 */
function warnOfIgnoredFunctions(judged: JudgedDocument, { functions = {} }: Asked): JudgedDocument {
  const { verdict } = judged;
  const ignored = Object.keys(functions).filter((name) => functions[name] === ignoredFunction);
  if (verdict.valid !== false || ignored.length === 0) return judged;

  const warning = `this is a violation only if the ignored operations of ${ignored.join(", ")} changed nothing; if they set the first value, pass that value with --initial`;
  return { ...judged, verdict: { ...verdict, warnings: [warning, ...verdict.warnings] } };
}

/** Turns each write into an add, for the history of a set whose elements were recorded as writes. */
function withWritesAsAdds(document: HistoryDocument): HistoryDocument {
  const packed = document.packed.mapped((event) =>
    "function" in event && event.function === "put" ? { ...event, function: "add" } : event,
  );
  return historyDocument(document, { packed });
}
