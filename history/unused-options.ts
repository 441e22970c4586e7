// Refuses an option of `ReadOptions` that the reader of a file would not use. A verdict that silently passed over an
// option would answer another question than the one that the user asked.
import type { HistoryFormat, ReadOptions } from "./document.js";
import { MalformedHistory } from "./malformed.js";

/** `transactions`: Jepsen's transactions in EDN or JSON. `sessions`: the formats of `sessionFormats`. */
type Reader = HistoryFormat | "transactions" | "sessions";

const jepsenFormats = ["edn", "json", "jepsen-txt", "jepsen-log"] as const;
const jepsenAndPorcupine = "the files of Jepsen and Porcupine";

/**
 * The readers that use each option, and how a message names their files. Every reader uses the options that are not
 * listed.
 */
const readersOfOption: Record<
  Exclude<keyof ReadOptions, "format" | "model" | "initial">,
  readonly [readers: readonly Reader[], description: string]
> = {
  keyed: [jepsenFormats, "Jepsen's files without transactions"],
  failedCas: [jepsenFormats, "Jepsen's files without transactions"],
  writeAnswer: [[...jepsenFormats, "porcupine"], `${jepsenAndPorcupine} without transactions`],
  order: [[...jepsenFormats, "transactions"], "Jepsen's files"],
  emptyRead: [["porcupine"], "Porcupine's files"],
  fields: [["edn", "json", "porcupine", "transactions"], `${jepsenAndPorcupine} in EDN or JSON`],
  functions: [[...jepsenFormats, "porcupine"], jepsenAndPorcupine],
  transactionOrder: [["transactions"], "Jepsen's transactions in EDN or JSON"],
};

/** The flag of `minos check` for an option, such as `--failed-cas` for `failedCas`. */
export function flagOfOption(option: string): string {
  // The flags of `fields` and `functions` are repeated for each entry, so their names are singular.
  const name = option === "fields" || option === "functions" ? option.slice(0, -1) : option;
  const kebabCase = name.replaceAll(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);
  return `--${kebabCase}`;
}

type RestrictedOption = keyof typeof readersOfOption;

/** Whether an option's value asks for something that `reader`, which does not use that option, would not do anyway. */
function asksForSomething(option: RestrictedOption, options: ReadOptions, reader: Reader): boolean {
  const value = options[option];
  // Porcupine's values are never pairs of a key and a value, so `keyed: false` only says what its reader does anyway.
  if (reader === "porcupine" && option === "keyed" && value === false) return false;
  if (typeof value !== "object") return value !== undefined;

  // Marking a field as "ignored" only silences the warning about it. Every reader of files with named fields allows
  // that.
  const mayIgnore = option === "fields" && reader !== "sessions";
  return Object.values(value).some((meaning) => !(mayIgnore && meaning === "ignored"));
}

/** Throws MalformedHistory if the reader would pass over one of the options. */
export function assertOptionsUsed(reader: Reader, options: ReadOptions): void {
  for (const [option, [readers, description]] of Object.entries(readersOfOption)) {
    if (readers.includes(reader) || !asksForSomething(option as RestrictedOption, options, reader)) continue;

    const problem = `${flagOfOption(option)} applies only to ${description}: leave it out for this file`;
    throw new MalformedHistory(problem, { line: 1, column: 1 });
  }

  const timeOfOperation = Object.entries(options.fields ?? {}).find(([, meaning]) =>
    ["call", "return"].includes(meaning),
  );
  if (timeOfOperation !== undefined && reader !== "porcupine") {
    const [name, meaning] = timeOfOperation;
    const problem = `--field ${name}=${meaning} applies only to Porcupine's files: an event of this file has one time, which --field ${name}=time names`;
    throw new MalformedHistory(problem, { line: 1, column: 1 });
  }
}
