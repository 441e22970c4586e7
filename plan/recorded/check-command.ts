// Formats `minos check` commands that the user can copy.
import type { Consistency } from "../../checker/index.js";
import { flagOfOption, type ReadOptions } from "../../history/index.js";
import { quoted } from "../../run/index.js";

/** The options that the user gave to `minos check`: how to read a history, and which consistency it must have. */
export interface Asked extends ReadOptions {
  readonly consistency?: Consistency;
  /** Says that nothing is required of the final reads, so that only the consistency model itself is judged. */
  readonly convergence?: "off";
}

/** The consistency models under which every read, final or not, must show the writes that were acknowledged before it. */
const modelsWithRealTime: readonly string[] = ["linearizable", "strict-serializable", "strong-snapshot-isolation"];

/** Why `--convergence off` must be refused, or null. `recorded` is the consistency model that the file names. */
export function whyConvergenceIsUnused(asked: Asked, recorded = "linearizable"): string | null {
  const { convergence, consistency = recorded } = asked;
  if (convergence === undefined) return null;
  if (consistency === "eventual")
    return "--consistency eventual promises only convergence, so nothing would be left to check: leave out --convergence off";
  if (!modelsWithRealTime.includes(consistency)) return null;
  return "--convergence off applies only to a --consistency that allows stale reads: name one, or leave it out";
}

/** Formats `minos check FILE` with these options, or `minos report FILE`, which takes the same ones. */
export function checkCommand(file: string, options: Asked, command: "check" | "report" = "check"): string {
  // A lone dash means standard input. Any other name that begins with a dash would be taken for a flag.
  const looksLikeFlag = file.startsWith("-") && file !== "-";
  const path = quoted(looksLikeFlag ? `./${file}` : file);
  return ["minos", command, path, formatOptions(options)].join(" ").trimEnd();
}

/** The options whose value is one word, which needs no quotes. */
type WordOption = "failedCas" | "writeAnswer" | "order" | "emptyRead" | "consistency" | "convergence";

/** Formats options as flags, such as `--model set --initial '[1]'`, quoted for a POSIX shell. */
export function formatOptions(options: Asked): string {
  const { format = "auto", keyed, fields = {}, functions = {}, model, initial, transactionOrder } = options;
  const words: string[] = [];
  function addWordOptions(...names: readonly WordOption[]): void {
    for (const name of names) {
      const value = options[name];
      if (value !== undefined) words.push(flagOfOption(name), value);
    }
  }

  if (format !== "auto") words.push("--format", format);
  if (keyed !== undefined) words.push(keyed ? "--keyed" : "--no-keyed");
  addWordOptions("failedCas", "writeAnswer", "order", "emptyRead");
  for (const pair of Object.entries(fields)) words.push("--field", quoted(pair.join("=")));
  for (const pair of Object.entries(functions)) words.push("--function", quoted(pair.join("=")));

  if (model !== undefined) words.push("--model", quoted(model));
  if (initial !== undefined) words.push("--initial", quoted(JSON.stringify(initial)));
  if (transactionOrder !== undefined) words.push("--transaction-order", quoted(transactionOrder));
  addWordOptions("consistency", "convergence");
  return words.join(" ");
}
