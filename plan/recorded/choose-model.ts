// Chooses the model that judges a recorded history. The user's `--model` comes first, then the header that Minos writes
// into its own histories, and then what the operations look like (`object-kind.ts`). A model that does not fit would
// call a correct system wrong. So in any doubt the history is not judged, and the user is told which options would
// settle the question.
import {
  firstRefused,
  modelNamed,
  modelNames,
  problemOfInitial,
  problemOfLevel,
  refusedOperation,
  type AnyModel,
  type Checker,
  type ModelOption,
} from "../../checker/index.js";
import { flagOfOption, transactFunction, logTransaction, jsonToEdn } from "../../history/index.js";
import type { HistoryDocument, JsonValue, Operation } from "../../history/index.js";
import { checkerOfModel, fileModelNamed, traitsOf } from "../checkers.js";
import { formatOptions, type Asked } from "./check-command.js";
import { describeElementMismatch, jepsenNameOf } from "./object-kind.js";
import type { ModelChoice, ObjectKind } from "./detector.js";

/** Alternative options for the check, and when they apply. */
export interface Advice {
  /** A condition that follows the word "if", such as "each is [key value]". */
  readonly when: string;
  readonly options: Asked;
}

/** The model that judges a history, and the initial value of its keys. */
export interface ChosenModel {
  readonly model: string;
  readonly initial: JsonValue;
  /** The checker to use. Default: that of the model. */
  readonly checker?: Checker;
}

/** Why a history is not judged, and what the user can try. */
export interface Refusal {
  readonly why: string;
  readonly advice: readonly Advice[];
}

/**
 * Detects the kind of object, such as a register or a queue. This is a function so that the work is done only when
 * needed, which is seldom for a file with a header.
 */
type DetectKind = () => ObjectKind;

/** Returns the model that judges a history, or the reason why none does. */
export function chooseModel(document: HistoryDocument, detectKind: DetectKind, asked: Asked): ChosenModel | Refusal {
  const chosen = findFittingModel(document, detectKind, asked);
  if ("why" in chosen) return chosen;
  return refuseUnusedOption(document, asked, chosen) ?? refuseMismatchedElements(document) ?? chosen;
}

export const pairsAreAmbiguous: Refusal = {
  why: "its values are pairs; pass --keyed if each is [key value], --no-keyed if whole pairs are written and read",
  advice: [
    { when: "each is [key value]", options: { keyed: true } },
    { when: "whole pairs are written and read", options: { keyed: false } },
  ],
};

function findFittingModel(document: HistoryDocument, detectKind: DetectKind, asked: Asked): ChosenModel | Refusal {
  const { header, reading, initial } = document;
  // The document's model is the one that the user or the header names, or else a default.
  const named = { model: document.model, initial };
  const isNamedByUser = asked.model !== undefined;

  // A model of linearizability has a sequential specification. A *file model*, such as `eventual-set`, has a checker of
  // its own instead, and a function that validates each operation of a file (`fileModels` in `../checkers.ts`).
  const specification = modelNamed(document.model);
  const isFileModel = fileModelNamed(document.model) !== null;
  if (specification === null && !isFileModel) {
    if (checkerOfModel(document.model) !== null) return named;
    const why = isNamedByUser
      ? `the workload ${asked.model} judges only the history of its own run; name a model with --model`
      : `the file's model "${document.model}" is none of ${modelNames().join(", ")}; choose one with --model`;
    return { why, advice: [] };
  }

  // In a Jepsen history, a pair may be a key with its value, or one value. Most models need to know which.
  if (reading.keyed === "unclear" && !detectKind().keyedOrNot) return pairsAreAmbiguous;
  if (header === null && !isNamedByUser) return inferModel(document, detectKind(), asked);

  if (specification === null) {
    const refusal = isNamedByUser ? refuseForeignOperation(named.model, document, detectKind) : null;
    return refusal ?? named;
  }

  const problem = describeRefusedOperation(document, specification);
  if (problem !== null) {
    const { why, advice } = explainKind(detectKind(), document);
    return { why: `${problem}. ${why}`, advice };
  }

  // The model in a file's header is trusted. But the user's `--model` may be a guess, so it is refused if the
  // operations leave the model open, and the user's is not among the candidates.
  if (isNamedByUser) {
    const kind = detectKind();
    if (kind.model === null && !kind.choices.some(({ model }) => model === asked.model))
      return explainKind(kind, document);
  }
  return { model: specification.name, initial };
}

/** Says where the first operation is that a model refuses, and what is wrong with it. Null if there is none. */
export function describeRefusedOperation(document: HistoryDocument, model: AnyModel): string | null {
  const refused = refusedOperation(document.packed, model);
  if (refused === null) return null;

  const { line, column } = document.placeOf(refused.event ?? 0);
  return `line ${line}, column ${column}: model ${model.name}: ${refused.problem}`;
}

/** Chooses the model from the operations alone, for a file that names none. */
function inferModel(document: HistoryDocument, kind: ObjectKind, asked: Asked): ChosenModel | Refusal {
  if (kind.model === null) return explainKind(kind, document);

  // The model `kv-append` appends to strings, so its keys begin as the empty string unless another value is given.
  const initial = document.initial === null && kind.model === "kv-append" ? "" : document.initial;
  const refusal = refuseForeignOperation(kind.model, document, () => kind);
  if (refusal !== null) return refusal;

  // Only registers have consistency models below linearizability. A text to which nobody appends is a register too.
  const isRegisterOfTexts = kind.model === "kv-append" && !document.packed.hasFunction("append");
  const needsRegister = asked.consistency !== undefined && asked.consistency !== "linearizable";
  return { model: isRegisterOfTexts && needsRegister ? "register" : kind.model, initial };
}

/** The models that take each option, in words for a message. */
const modelsThatTakeOption: Readonly<Record<ModelOption, string>> = {
  consistency: "linearizable objects, transactions and logs",
  convergence: "registers and transactions",
  failedCas: "models with a cas",
  writeAnswer: "models whose writes need no answer",
};

/**
 * Refuses an option or an initial value that the model does not take. Ignoring it would answer another question than
 * the user's. Returns null if all is well.
 */
export function refuseUnusedOption(document: HistoryDocument, asked: Asked, chosen: ChosenModel): Refusal | null {
  const { model, initial } = chosen;
  const { options: takenOptions = [], initial: allowedInitial } = traitsOf(model);
  for (const [option, models] of Object.entries(modelsThatTakeOption) as [ModelOption, string][]) {
    if (asked[option] !== undefined && !takenOptions.includes(option))
      return { why: `${flagOfOption(option)} applies only to ${models}, not to ${model}: leave it out`, advice: [] };
  }

  const problemOfConsistency = problemOfLevel(model, traitsOf(model), asked.consistency);
  if (problemOfConsistency !== null) return { why: `--consistency: the model ${problemOfConsistency}`, advice: [] };
  // The levels of a log say what a poll sees of transactions, so they would change nothing in a history without any.
  const hasLogTransactions =
    document.packed.hasFunction(logTransaction) || document.packed.hasFunction(transactFunction);
  if (asked.consistency !== undefined && traitsOf(model).levels !== undefined && !hasLogTransactions)
    return { why: "--consistency applies to logs only if they have transactions: leave it out", advice: [] };

  // A history of one of Minos' own runs, which is recognised by its events of type `phase`, has the initial value of
  // the system's registers in its header, whatever the workload. That value need not fit the model, so it is exempt.
  const isInitialOfRun = asked.initial === undefined && document.packed.others.some(({ type }) => type === "phase");
  const why = isInitialOfRun ? null : problemOfInitial(model, allowedInitial, initial);
  return why === null ? null : { why, advice: [] };
}

/**
 * Refuses a history whose sets or queues return elements of another type than was written. Another tool may record a
 * whole reply, or a number as a text. Each element would then look like one that was never added, a false violation.
 */
function refuseMismatchedElements({ header, packed, initial }: HistoryDocument): Refusal | null {
  const mismatch = header === null ? describeElementMismatch(packed, initial) : null;
  return mismatch === null ? null : { why: `${mismatch}: record each element as it was written`, advice: [] };
}

/** Refuses a history at the first operation that a file model cannot judge. Returns null if there is none. */
function refuseForeignOperation(model: string, document: HistoryDocument, detectKind: DetectKind): Refusal | null {
  const validate = fileModelNamed(model)?.validate;
  if (validate === undefined) return null;
  const refused = firstRefused(document.packed, validate);
  if (refused === undefined) return null;

  const { line, column } = document.placeOf(refused.callEvent);
  const why = `line ${line}, column ${column}: model ${model}: ${validate(refused)}`;

  // If the history looks like another kind of object, say so too.
  const kind = detectKind();
  if (kind.model === model || kind.choices.some((choice) => choice.model === model)) return { why, advice: [] };
  const explanation = explainKind(kind, document);
  return { why: `${why}. ${explanation.why}`, advice: explanation.advice };
}

/** Says what the history looks like, and with which options each fitting model would judge it. */
function explainKind({ found, example, model, choices }: ObjectKind, document: HistoryDocument): Refusal {
  const finding = example === null ? found : `${found} (${describeOperation(example, document)})`;
  const candidates: readonly ModelChoice[] = model === null ? choices : [{ model, when: "this is so" }];
  const advice = candidates.map(({ when, ...options }) => ({ when, options }));

  const suggestions = advice.map(({ when, options }) => `pass ${formatOptions(options)} if ${when}`);
  if (suggestions.length === 0)
    suggestions.push("Minos has no model for this: see docs/checker.md#a-model-of-your-own");
  return { why: [finding, ...suggestions].join("; "), advice };
}

/** A longer value is cut short in a message. */
const maxValueLength = 60;

/** Describes an operation in the terms of Jepsen's files, as in `line 3: read returned [7 8]`. */
function describeOperation(operation: Operation, { placeOf }: HistoryDocument): string {
  const { function: name, input, output, outcome, callEvent, returnEvent } = operation;
  const showsOutput = outcome === "ok" && input === null && output !== null;
  const edn = jsonToEdn(showsOutput ? output : input);
  const value = edn.length > maxValueLength ? `${edn.slice(0, maxValueLength - 3)}…` : edn;

  if (showsOutput) return `line ${placeOf(returnEvent ?? callEvent).line}: ${jepsenNameOf(name)} returned ${value}`;
  return `line ${placeOf(callEvent).line}: ${jepsenNameOf(name)} ${value}`;
}
