// A detector recognises the histories of one kind of object, so that `minos check` can choose or suggest a model for a
// file that states none. object-kind.ts asks the detectors of the base and of the extensions.
import type { History, JsonValue, Operation } from "../../history/index.js";

export interface Detector {
  /** The detectors are asked in the order of these numbers, and the first result that is not null counts. */
  readonly place: number;
  /** Returns null if the history is not of the detector's kind. */
  readonly detect: (facts: HistoryFacts) => ObjectKind | null;
}

/** A candidate model, and when it applies. */
export interface ModelChoice {
  readonly model: string;
  /** A condition that follows the word "if" in the advice, such as "a balance may be negative". */
  readonly when: string;
  /** The initial value, if the choice depends on it. */
  readonly initial?: JsonValue;
}

export interface ObjectKind {
  /** What the history looks like, as a sentence without a full stop: "the operations are those of a queue". */
  readonly found: string;
  /** An operation that shows what `found` says, for the message to quote. */
  readonly example: Operation | null;
  /** The model, if exactly one certainly fits. */
  readonly model: string | null;
  /** Candidate models; empty if Minos has none. */
  readonly choices: readonly ModelChoice[];
  /** Whether this result holds both if the history's pairs are `[key value]`, and if they are plain values. */
  readonly keyedOrNot: boolean;
}

/** What each detector looks at. */
export interface HistoryFacts {
  readonly history: History;
  /** One sample of each sort of operation (see `samplesOf`), without those that failed. */
  readonly samples: readonly Operation[];
  /** The names of the samples' functions. */
  readonly functions: ReadonlySet<string>;
  readonly initial: JsonValue;
}

/** A finding for which Minos has no model. */
export const noModel = (found: string, example: Operation | undefined): ObjectKind => ({
  found,
  example: example ?? null,
  model: null,
  choices: [],
  keyedOrNot: false,
});

/** A finding that leaves the user to choose, or to confirm, the model. */
export const needsChoice = (
  found: string,
  example: Operation | undefined,
  ...choices: readonly ModelChoice[]
): ObjectKind => ({
  ...noModel(found, example),
  choices,
});

/** A finding that exactly one model fits. */
export const certainly = (found: string, model: string): ObjectKind => ({ ...noModel(found, undefined), model });

/** Whether the history has no other functions than these. */
export const usesOnly = ({ functions }: HistoryFacts, ...allowed: readonly string[]): boolean =>
  [...functions].every((name) => allowed.includes(name));

export const isReadOfValue = ({ function: name, outcome, output }: Operation): boolean =>
  name === "get" && outcome === "ok" && output !== null;
export const readsOf = ({ samples }: HistoryFacts): readonly Operation[] => samples.filter(isReadOfValue);
