// The types of options. A type gives the parser, the limits in the docs and the JSON Schemas at once.
import * as v from "valibot";
import { durationPattern, formatDuration, parseDuration, either } from "../../../common/index.js";

/** `Given` is the value as a user gives it, and `Stored` is the value in a stored plan. */
export interface OptionType<Given, Stored = Given> {
  /** Stands for the value in `--help`. */
  readonly placeholder: string;
  /** The limits, for people. */
  readonly allowed: string;
  /** Checks a value that a user gives. */
  readonly schema: v.GenericSchema<Given>;
  /**
   * Checks the field of a stored plan. It usually has wider limits than `schema`, because Minos itself draws plans with
   * values that no flag accepts.
   */
  readonly stored: v.GenericSchema<Stored>;
  /** Turns a flag's text, or what a file holds, into a value. It leaves mistakes to the schema. */
  readonly read: (input: unknown) => unknown;
  /** The text of a flag that gives this value. */
  format(value: Given): string;
}

export type NumberType<Given = number, Stored = Given> = OptionType<Given, Stored> & {
  readonly min: number;
  readonly max: number;
};

/** Makes the message of a refusal, such as `"x" is not a number`. */
const isNot =
  (expectation: string) =>
  ({ input }: v.BaseIssue<unknown>): string =>
    `${JSON.stringify(input)} is not ${expectation}`;

/** The limits and the two schemas of a number. `kind` checks its type, such as that it is a whole number. */
function between(min: number, max: number, kind: v.GenericSchema<number>, unit = "") {
  const describeIssue = ({ received }: v.BaseIssue<unknown>): string =>
    `${received}${unit} is outside ${min}${unit} … ${max}${unit}`;
  const schema = v.pipe(kind, v.minValue(min, describeIssue), v.maxValue(max, describeIssue));
  return { min, max, schema, stored: min > 0 ? v.pipe(v.number(), v.gtValue(0)) : v.number() };
}

/** Makes a `read` that parses a text if it matches the pattern, and passes anything else on to the schema. */
const parsingIf =
  (pattern: RegExp, read: (text: string) => number) =>
  (input: unknown): unknown =>
    typeof input === "string" && pattern.test(input) ? read(input) : input;

export const number = (
  min: number,
  max: number,
  kind: v.GenericSchema<number> = v.number(isNot("a number")),
): NumberType => ({
  ...between(min, max, kind),
  placeholder: "n",
  allowed: `${min} … ${max}`,
  read: parsingIf(/^\d+(\.\d+)?$/, Number),
  format: String,
});

export const whole = (min: number, max: number): NumberType =>
  number(min, max, v.pipe(v.number(isNot("a whole number")), v.integer(isNot("a whole number"))));

/** A whole number that may be as large as `maxStored` in a stored plan. */
export const wholeUpTo = (min: number, max: number, maxStored: number): NumberType => ({
  ...whole(min, max),
  stored: v.pipe(v.number(), v.integer(), v.minValue(min), v.maxValue(maxStored)),
});

/** Also accepts a number for each node, such as `3n`. A stored plan holds the resulting total. */
export function orPerNode(type: NumberType): NumberType<number | string, number> {
  const perNode = v.pipe(v.string(), v.regex(/^[1-9]\d{0,3}n$/, isNot("a whole number")));
  return { ...type, schema: v.union([type.schema, perNode], isNot("a whole number")), format: String };
}

/** Also accepts `max`. */
export const orMax = (type: NumberType): NumberType<number | "max"> => ({
  ...type,
  allowed: `${type.allowed}, or max`,
  schema: v.union([type.schema, v.literal("max")], isNot('a number or "max"')),
  stored: v.union([type.stored, v.literal("max")]),
  format: String,
});

/** A duration such as "60s". A bare number in a file means milliseconds, because the field's name ends in `_ms`. */
export const duration = (minMs: number, maxMs: number): NumberType => ({
  ...between(minMs, maxMs, v.number(isNot('a duration such as "60s", "500ms" or "2m"')), " ms"),
  placeholder: "duration",
  allowed: `${formatDuration(minMs)} … ${formatDuration(maxMs)}`,
  read: parsingIf(durationPattern, (text) => parseDuration(text, "")),
  format: (ms) => (ms % 1000 === 0 ? `${ms / 1000}s` : `${ms}ms`),
});

export const choice = <const T extends string>(choices: readonly T[]): OptionType<T> => ({
  placeholder: "choice",
  allowed: choices.join(", "),
  schema: v.picklist(choices, ({ input }) => `unknown value ${JSON.stringify(input)}; use ${either(choices)}`),
  stored: v.picklist(choices),
  read: (input) => input,
  format: String,
});

/**
 * A choice among names that extensions bring, and that are therefore asked for only when they are needed. A stored plan
 * may have any name, so that its run can still be listed without its extension.
 */
export const choiceFrom = (choicesOf: () => readonly string[]): OptionType<string> => ({
  ...choice([]),
  stored: v.string(),
  get allowed() {
    return choice(choicesOf()).allowed;
  },
  get schema() {
    const choices = choicesOf();
    return choices.length === 0 ? v.never("no installed extension offers this option") : choice(choices).schema;
  },
});

const unchanged = (text: string): string => text;

/** A text that matches the pattern. A refusal quotes the text, after `maskSecrets` has hidden what it must not show. */
export function text(
  placeholder: string,
  pattern: RegExp,
  allowed: string,
  maskSecrets = unchanged,
): OptionType<string> {
  const describeIssue = ({ input }: v.BaseIssue<unknown>): string =>
    `${maskSecrets(JSON.stringify(input))} is not valid; expected ${allowed}`;
  return {
    placeholder,
    allowed,
    schema: v.pipe(v.string(describeIssue), v.regex(pattern, describeIssue)),
    stored: v.string(),
    // YAML takes a version such as 3.5 for a number.
    read: (input) => (typeof input === "number" ? String(input) : input),
    format: String,
  };
}
