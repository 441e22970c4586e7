// Besides the options that every run has, such as the rate, a workload has options of its own, such as `read_share`.
// Each workload declares them in one table, from which their validation, their defaults and their documentation follow.
import type { JsonValue } from "../history/index.js";
import type { WorkloadOptions } from "./workload.js";

/** One row in the table of a workload's options. */
export interface OptionDeclaration {
  readonly name: string;
  readonly default: JsonValue;
  /** The description in the documentation. */
  readonly meaning: string;
  /** Says what is wrong with a value, such as "is not a share between 0 and 1". Returns null if the value is valid. */
  problem(value: JsonValue): string | null;
}

/** Declares an option whose value is a number between 0 and 1. */
export function share(name: string, byDefault: number, meaning: string): OptionDeclaration {
  const problem = (value: JsonValue): string | null =>
    typeof value === "number" && value >= 0 && value <= 1 ? null : "is not a share between 0 and 1";
  return { name, default: byDefault, meaning, problem };
}

/** Declares an option whose value is an integer from `min` to `max`, both included. */
export function wholeNumber(
  name: string,
  byDefault: number,
  [min, max]: readonly [min: number, max: number],
  meaning: string,
): OptionDeclaration {
  const problem = (value: JsonValue): string | null =>
    typeof value === "number" && Number.isInteger(value) && value >= min && value <= max
      ? null
      : `is not a whole number from ${min} to ${max}`;
  return { name, default: byDefault, meaning, problem };
}

/** Declares an option whose value is true or false. */
export function flag(name: string, byDefault: boolean, meaning: string): OptionDeclaration {
  const problem = (value: JsonValue): string | null =>
    typeof value === "boolean" ? null : "is neither true nor false";
  return { name, default: byDefault, meaning, problem };
}

/** Declares an option whose value is one of several words. The first word is the default. */
export function oneOf(name: string, choices: readonly string[], meaning: string): OptionDeclaration {
  const problem = (value: JsonValue): string | null =>
    choices.some((choice) => choice === value) ? null : `is unknown; use ${choices.join(", ")}`;
  return { name, default: choices[0] ?? "", meaning, problem };
}

/**
 * Returns the option's value in `values`, or else its default. Throws if the table lacks the option, which is a bug.
 */
export function valueOf(table: readonly OptionDeclaration[], values: WorkloadOptions["own"], name: string): JsonValue {
  const option = table.find((row) => row.name === name);
  if (option === undefined)
    throw new Error(`the workload asked for its option ${name}, but has not declared that option`);
  return values[name] ?? option.default;
}

/** Validates the options of a generated load, and returns one sentence per problem. */
export function commonProblems(
  workload: string,
  table: readonly OptionDeclaration[],
  options: WorkloadOptions,
): string[] {
  const problems: string[] = [];

  const knownNames = table.map((row) => row.name).join(", ");
  for (const [name, value] of Object.entries(options.own)) {
    const problem = table.find((row) => row.name === name)?.problem(value);
    if (problem === undefined) problems.push(`workload ${workload} has no option "${name}"; it has ${knownNames}`);
    else if (problem !== null) problems.push(`workload option ${name}: ${JSON.stringify(value)} ${problem}`);
  }

  if (options.keys < 1) problems.push(`the ${workload} workload needs at least one key`);
  if (options.concurrency < options.nodes.length)
    problems.push(
      `concurrency ${options.concurrency} is less than the ${options.nodes.length} nodes: some nodes would never get a request`,
    );

  return problems;
}
