// Judges a recorded history. The file, the user or the operations decide the model. If no model
// fits, the verdict is unknown and comes with advice.
import { checkerOfModel, checkerOfWorkload, fileModelNamed, traitsOf } from "../checkers.js";
import {
  firstRefused,
  judge,
  modelNamed,
  modelNames,
  notJudged,
  problemOfInitial,
  refusedOperation,
  type Checker,
  type ModelOption,
  type Verdict,
  type WatchedLimits,
} from "../../checker/index.js";
import {
  flagOfOption,
  historyDocument,
  ignoredFunction,
  jsonToEdn,
  type HistoryDocument,
  type HistoryEvent,
  type JsonValue,
  type Operation,
  type ReadOptions,
  type Sequence,
} from "../../history/index.js";
import { assumedOf, type Assumed } from "./assumed.js";
import { formatOptions, type Asked } from "./check-command.js";
import { withFinalReads } from "./final-reads.js";
import { valueBefore } from "./first-reads.js";
import { elementsInOtherShape, nameInFile, objectKind, type ModelChoice, type ObjectKind } from "./object-kind.js";
import { inputOfRun } from "./own-run.js";

export interface DocumentSettings {
  /** The user's read options. They override any guess. */
  readonly asked: Asked;
  readonly budget: WatchedLimits;
  /** How many damaged copies measure the strength of a valid history. Default: that of `judge`. */
  readonly corruptions?: { readonly count?: number };
}

/** Alternative options for the check, and when they apply. */
export interface Advice {
  /** A condition that follows the word "if". */
  readonly when: string;
  readonly options: Asked;
}

export interface JudgedDocument {
  /** The history in the form that was judged. */
  readonly document: { readonly events: Sequence<HistoryEvent>; readonly operations: Sequence<Operation> };
  readonly verdict: Verdict;
  readonly assumed: Assumed;
  readonly advice: readonly Advice[];
}

interface JudgedBy {
  readonly model: string;
  readonly initial: JsonValue;
  /** Default: that of the model. */
  readonly checker?: Checker;
}

interface NotJudged {
  readonly why: string;
  readonly advice: readonly Advice[];
}

/** A file with two meanings gets a verdict only if both give the same. */
export function judgeDocument(given: HistoryDocument, settings: DocumentSettings): JudgedDocument {
  const beganMs = performance.now();
  const judged = withVerdictOfRun(withIgnored(judgeReading(given, settings), settings.asked), given);
  const { ambiguity } = given;
  if (ambiguity === undefined || (ambiguity.other === undefined && judged.verdict.valid !== false)) return judged;
  const other = ambiguity.other?.();
  const timeMs = Math.max(1, (settings.budget.timeMs ?? Infinity) - (performance.now() - beganMs));
  const rest = { ...settings, budget: { ...settings.budget, timeMs } };
  // The other reading may have two meanings itself.
  const second = other === undefined || other instanceof Error ? null : judgeDocument(other, rest);
  if (second?.verdict.valid === judged.verdict.valid) return judged;
  // Without both verdicts, it is not known whether the meanings differ.
  if (isOutOfBudget(judged)) return judged;
  if (second !== null && isOutOfBudget(second)) return second;
  // Each choice adds to the fields that the user has named.
  const advice = ambiguity.choices.map(({ when, options }) => ({
    when,
    options: options.fields ? { ...options, fields: { ...settings.asked.fields, ...options.fields } } : options,
  }));
  return refusal(given, { why: ambiguity.problem, advice });
}

function judgedAs(document: HistoryDocument, by: JudgedBy | null, verdict: Verdict, advice: readonly Advice[] = []) {
  const { packed } = document;
  return { document: { events: packed.events, operations: packed }, verdict, assumed: assumedOf(document, by), advice };
}

const isOutOfBudget = ({ verdict }: JudgedDocument) => verdict.valid !== false && verdict.unknown[0]?.code === "budget";

function refusal(document: HistoryDocument, { why: message, advice }: NotJudged): JudgedDocument {
  return judgedAs(document, null, notJudged({ code: "not-applicable", message }, document), advice);
}

/** A run's history.edn lacks its phases, statuses and logs, so it cannot be more valid than the run. */
export function withVerdictOfRun(judged: JudgedDocument, file: Pick<HistoryDocument, "isRunNotValid">): JudgedDocument {
  if (file.isRunNotValid !== true || judged.verdict.valid !== true) return judged;
  const message = `the run that wrote this file was not valid, for a reason that this format cannot hold: check its history.jsonl, or say --field minos/verdict=ignored to judge only the operations`;
  return { ...judged, verdict: madeUnknown(judged.verdict, message) };
}

/** Minos cannot know whether an ignored function wrote. */
function withIgnored(judged: JudgedDocument, { functions = {} }: Asked): JudgedDocument {
  const { verdict } = judged;
  const names = Object.keys(functions).filter((name) => functions[name] === ignoredFunction);
  if (verdict.valid !== false || names.length === 0) return judged;
  const warning = `this is a violation only if the ignored operations of ${names.join(", ")} changed nothing; if they set the first value, say so with --initial`;
  return { ...judged, verdict: { ...verdict, warnings: [warning, ...verdict.warnings] } };
}

function judgeReading(given: HistoryDocument, settings: DocumentSettings): JudgedDocument {
  const ofRun = asWorkload(given, settings);
  if (ofRun !== null) return ofRun;
  // A file with a header seldom needs it.
  const kind = (): ObjectKind => objectKind(given.packed, given.initial);
  const isSet =
    given.model === "set" && given.packed.hasFunction("put") && kind().choices.some((choice) => choice.model === "set");
  const document = isSet ? withAdds(given) : given;
  const fitting = chooseModel(document, kind, settings.asked);
  const chosen =
    "why" in fitting ? fitting : (unusedOption(document, settings.asked, fitting) ?? inOtherShape(document) ?? fitting);
  if ("why" in chosen) return refusal(document, chosen);
  const { model } = chosen;
  const isInitialGiven = document.header !== null || settings.asked.initial !== undefined;
  const initial = isInitialGiven ? undefined : valueBefore(document.packed, model, chosen.initial);
  if (initial === undefined) return judgedAs(document, chosen, judgeBy(document, settings, chosen));
  // With the contradicted initial value, even a correct system would show a violation.
  const verdict = judgeBy(document, settings, { model, initial });
  const found = `the first reads returned ${JSON.stringify(initial)}, which no operation had written`;
  const flags = formatOptions({ initial });
  const warnings = [`${found}: it was taken for the initial value, as by ${flags}`, ...verdict.warnings];
  const ambiguity = `${found}; if it was there from the start the history is valid: say ${flags}`;
  const qualified = verdict.valid === true ? madeUnknown(verdict, ambiguity) : { ...verdict, warnings };
  const advice = [{ when: "this was the initial value", options: { initial } }];
  return judgedAs(document, { model, initial }, qualified, advice);
}

/** Judges a stored run by the workload that `--model` names, unless a model of that name fits. */
function asWorkload(document: HistoryDocument, settings: DocumentSettings): JudgedDocument | null {
  const { header, packed, initial } = document;
  const { model: name, ...asked } = settings.asked;
  if (header === null || name === undefined || name === header.model) return null;
  if (unusedOption(document, asked, { model: header.model, initial }) !== null) return null;
  const checker = checkerOfWorkload(name, header.model);
  const model = modelNamed(name);
  if (checker === null || (model !== null && refusedOperation(packed, model) === null)) return null;
  const by = { model: header.model, initial, checker };
  return judgedAs(document, by, judgeBy(document, { ...settings, asked }, by));
}

function judgeBy(given: HistoryDocument, { asked, ...limits }: DocumentSettings, by: JudgedBy): Verdict {
  const lacksPhases = given.header === null && fileModelNamed(by.model)?.needsFinalReads === true;
  const checker = by.checker ?? checkerOfModel(by.model);
  if (checker === null) throw new Error(`invariant: the chosen model ${by.model} has a checker`);
  const { document, ...readers } = lacksPhases ? withFinalReads(given, checker) : { document: given };
  const torn = document.torn === null ? [] : [`line ${document.torn.line} is torn and was dropped`];
  return judge({
    mode: "history",
    events: document.packed,
    checker,
    initial: by.initial,
    consistency: asked.consistency,
    clock: document.reading.clock,
    placeOf: document.placeOf,
    ...limits,
    ...readers,
    ...inputOfRun(document, asked),
    warnings: [...document.warnings, ...torn],
  });
}

/** The models that use each option. */
const modelOptions: Readonly<Record<ModelOption, string>> = {
  consistency: "linearizable objects and transactions",
  failedCas: "models with a cas",
  writeAnswer: "models whose writes need no answer",
};

/** An answer to another question than the user's would mislead. */
function unusedOption({ packed }: HistoryDocument, asked: Asked, { model, initial }: JudgedBy): NotJudged | null {
  const { options = [], initial: values } = traitsOf(model);
  for (const [option, users] of Object.entries(modelOptions) as [ModelOption, string][])
    if (asked[option] !== undefined && !options.includes(option))
      return { why: `${flagOfOption(option)} applies only to ${users}, not to ${model}: leave it out`, advice: [] };
  // A run records the initial value of its system's registers, whatever its workload.
  const isOfRun = asked.initial === undefined && packed.others.some(({ type }) => type === "phase");
  const why = isOfRun ? null : problemOfInitial(model, values, initial);
  return why === null ? null : { why, advice: [] };
}

/** Another tool may record a whole reply, or a number as a text. Each element would then come from nowhere. */
function inOtherShape({ header, packed, initial }: HistoryDocument): NotJudged | null {
  const found = header === null ? elementsInOtherShape(packed, initial) : null;
  return found === null ? null : { why: `${found}: record each element as it was written`, advice: [] };
}

/** The model that judges, or why none does. */
function chooseModel(document: HistoryDocument, kindOf: () => ObjectKind, asked: ReadOptions): JudgedBy | NotJudged {
  const { packed, header, reading, initial } = document;
  const model = modelNamed(document.model);
  const isOther = fileModelNamed(document.model) !== null;
  if (model === null && !isOther) {
    if (checkerOfModel(document.model) !== null) return { model: document.model, initial };
    const why =
      asked.model === undefined
        ? `the file's model "${document.model}" is none of ${modelNames.join(", ")}; say which with --model`
        : `the workload ${asked.model} judges only the history of its own run; name a model with --model`;
    return { why, advice: [] };
  }
  if (reading.keyed === "unclear" && !kindOf().keyedOrNot)
    return {
      why: "its values are pairs; say --keyed if each is [key value], --no-keyed if whole pairs are written and read",
      advice: [
        { when: "each is [key value]", options: { keyed: true } },
        { when: "whole pairs are written and read", options: { keyed: false } },
      ],
    };
  if (header === null && asked.model === undefined) {
    const kind = kindOf();
    if (kind.model === null) return unfit(kind, document);
    // Appending needs an initial string.
    const chosen = { model: kind.model, initial: initial === null && kind.model === "kv-append" ? "" : initial };
    return misfit(kind.model, document, () => kind) ?? chosen;
  }
  const named = { model: document.model, initial };
  if (model === null) return asked.model === undefined ? named : (misfit(named.model, document, kindOf) ?? named);
  const refused = refusedOperation(packed, model);
  if (refused !== null) {
    const { line, column } = document.placeOf(refused.event ?? 0);
    const { why, advice } = unfit(kindOf(), document);
    return { why: `line ${line}, column ${column}: model ${model.name}: ${refused.problem}. ${why}`, advice };
  }
  // We trust a file's header, but the user's model may be a guess.
  const kind = asked.model === undefined ? null : kindOf();
  if (kind?.model === null && !kind.choices.some((choice) => choice.model === asked.model))
    return unfit(kind, document);
  return { model: model.name, initial };
}

/** The first operation that a model without a sequential specification cannot judge. */
function misfit(model: string, document: HistoryDocument, kindOf: () => ObjectKind): NotJudged | null {
  const validate = fileModelNamed(model)?.validate;
  const refused = validate && firstRefused(document.packed, validate);
  if (refused === undefined) return null;
  const { line, column } = document.placeOf(refused.callEvent);
  const why = `line ${line}, column ${column}: model ${model}: ${validate?.(refused)}`;
  const kind = kindOf();
  if (kind.model === model || kind.choices.some((choice) => choice.model === model)) return { why, advice: [] };
  const other = unfit(kind, document);
  return { why: `${why}. ${other.why}`, advice: other.advice };
}

function unfit({ found, example, model, choices }: ObjectKind, document: HistoryDocument): NotJudged {
  const shown = example === null ? "" : ` (${describeOperation(example, document)})`;
  const known: readonly ModelChoice[] = model === null ? choices : [{ model, when: "this is so" }];
  const advice = known.map(({ when, ...options }) => ({ when, options }));
  const ways = advice.map(({ when, options }) => `say ${formatOptions(options)} if ${when}`);
  if (ways.length === 0) ways.push("Minos has no model for this: see docs/checker.md#a-model-of-your-own");
  return { why: [`${found}${shown}`, ...ways].join("; "), advice };
}

/** `line 3: read → [7 8]`, in the terms of Jepsen's files. */
function describeOperation(operation: Operation, { placeOf }: HistoryDocument): string {
  const { function: name, input, output, outcome, callEvent, returnEvent } = operation;
  const answered = outcome === "ok" && input === null && output !== null;
  const value = jsonToEdn(answered ? output : input);
  const text = value.length > 60 ? `${value.slice(0, 57)}…` : value;
  const { line } = placeOf(answered ? (returnEvent ?? callEvent) : callEvent);
  return `line ${line}: ${nameInFile(name)}${answered ? " returned" : ""} ${text}`;
}

/** A set whose elements are written one by one: a write adds its value. */
function withAdds(document: HistoryDocument): HistoryDocument {
  const packed = document.packed.mapped((event) =>
    "function" in event && event.function === "put" ? { ...event, function: "add" } : event,
  );
  return historyDocument(document, { packed });
}

function madeUnknown(verdict: Verdict, message: string): Verdict {
  const unknown = [{ code: "not-applicable", message } as const, ...verdict.unknown];
  return { ...verdict, valid: "unknown", summary: `Unknown: ${message}.`, unknown };
}
