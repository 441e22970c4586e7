// The form of the samples from which the rules derive their histories, and helpers to write one.
import type { JsonValue, Outcome } from "../../history/index.js";

/** One operation. It ends before the next one begins, unless it `overlaps`. */
export interface SampleOperation {
  /** `final`: a read at the end, which a loss needs to show. `other`: what the model needs beside writes and these reads. */
  readonly role: "write" | "final" | "other";
  readonly process: number;
  readonly function: string;
  readonly input: JsonValue;
  readonly output: JsonValue;
  /** Of a final read: its answer if nothing had been written. */
  readonly empty?: JsonValue;
  /** `open`: the history ends before its completion. Default: `ok`. */
  readonly outcome?: Outcome | "open";
  readonly key?: string;
  /** The operation is answered after all other operations. */
  readonly overlaps?: true;
  /** Time without any operation before its call. */
  readonly pauseMs?: number;
  /** Further fields of its call, and of its completion. */
  readonly called?: Readonly<Record<string, JsonValue>>;
  readonly answered?: Readonly<Record<string, JsonValue>>;
}

export interface Sample {
  readonly valid: readonly SampleOperation[];
  /** If it has final reads, only they show the violation. */
  readonly faulty: readonly SampleOperation[];
  /** A read may be stale unless it is final. */
  readonly converges?: true;
  /** The model requires nothing of the last reads that a system without any write would not give. */
  readonly allowsLoss?: true;
  /** A read may show a write that failed, as at `read-uncommitted`. */
  readonly allowsDirtyReads?: boolean;
  /** The model's check may take more than a few passes over the history, so it must ask its budget. */
  readonly searches?: true;
  /** A history that needs the search, if the other two do not. */
  readonly hard?: readonly SampleOperation[];
  /** The model's answers are data, so any value is a plain one. */
  readonly answersData?: true;
}

export const write = (name: string, input: JsonValue, output: JsonValue = null, process = 0): SampleOperation => ({
  role: "write",
  process,
  function: name,
  input,
  output,
});

export const final = (name: string, output: JsonValue, empty: JsonValue, input: JsonValue = null): SampleOperation => ({
  ...write(name, input, output, 1),
  role: "final",
  empty,
});

export const other = (name: string, input: JsonValue, output: JsonValue = null): SampleOperation => ({
  ...write(name, input, output, 1),
  role: "other",
});

/** Two writes, and a read that shows both or lacks one. */
export function twoWrites(
  name: string,
  inputs: readonly JsonValue[],
  read: (answer: JsonValue) => SampleOperation,
  answers: readonly [JsonValue, JsonValue],
): Sample {
  const writes = inputs.map((input) => write(name, input));
  return { valid: [...writes, read(answers[0])], faulty: [...writes, read(answers[1])] };
}

export const setOf = (add: string, get: string) =>
  twoWrites(add, [1, 2], (list) => final(get, list, []), [[1, 2], [2]]);
export const counterOf = (add: string, get: string) => twoWrites(add, [1, 2], (sum) => final(get, sum, 0), [3, 2]);

/** The samples of some models, by the name of the model. */
export type Samples = Readonly<Record<string, Sample>>;
