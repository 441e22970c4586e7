// The types of options. A type gives the parser, the limits in the docs and the JSON Schema at once.
import * as v from "valibot";
import { either } from "../exit-code.js";
import { durationPattern, formatDuration, parseDuration } from "../../cluster/index.js";

export interface OptionType<T> {
  /** Stands for the value in `--help`. */
  readonly placeholder: string;
  /** The limits, for people. */
  readonly allowed: string;
  /** What the flag means without a value. Default: it needs one. */
  readonly bare?: T;
  /** Checks a value. */
  readonly schema: v.GenericSchema<T>;
  /** Turns a flag's text, or what a file holds, into a value. It leaves mistakes to the schema. */
  readonly read: (given: unknown) => unknown;
  /** The text of a flag that gives this value. */
  wordOf(value: T): string;
}

export interface Range {
  readonly minimum: number;
  readonly maximum: number;
  readonly default: number | null;
}

const isNot =
  (what: string) =>
  ({ input }: v.BaseIssue<unknown>): string =>
    `${JSON.stringify(input)} is not ${what}`;

function between({ minimum: least, maximum: most }: Range, number: v.GenericSchema<number>, unit = "") {
  const outside = ({ received }: v.BaseIssue<unknown>): string =>
    `${received}${unit} is outside ${least}${unit} … ${most}${unit}`;
  return v.pipe(number, v.minValue(least, outside), v.maxValue(most, outside));
}

const matching =
  (pattern: RegExp, read: (text: string) => number) =>
  (given: unknown): unknown =>
    typeof given === "string" && pattern.test(given) ? read(given) : given;

export const number = (range: Range, kind: v.GenericSchema<number> = v.number(isNot("a number"))) =>
  ({
    placeholder: "n",
    allowed: `${range.minimum} … ${range.maximum}`,
    schema: between(range, kind),
    read: matching(/^\d+(\.\d+)?$/, Number),
    wordOf: String,
  }) satisfies OptionType<number>;

export const whole = (range: Range): OptionType<number> =>
  number(range, v.pipe(v.number(isNot("a whole number")), v.integer(isNot("a whole number"))));

/** Also accepts a number for each node, such as `3n`. */
export function orPerNode(type: OptionType<number>): OptionType<number | string> {
  const perNode = v.pipe(v.string(), v.regex(/^[1-9]\d{0,3}n$/, isNot("a whole number")));
  return { ...type, schema: v.union([type.schema, perNode], isNot("a whole number")), wordOf: String };
}

/** Also accepts `max`. */
export function orMax(type: OptionType<number>): OptionType<number | "max"> {
  const wrong = isNot('a number or "max"');
  const schema = v.union([type.schema, v.literal("max")], wrong);
  return { ...type, allowed: `${type.allowed}, or max`, schema, wordOf: String };
}

/** The name of a field carries its unit, so a bare number in a file means milliseconds. */
export const duration = (range: Range): OptionType<number> => ({
  placeholder: "duration",
  allowed: `${formatDuration(range.minimum)} … ${formatDuration(range.maximum)}`,
  schema: between(range, v.number(isNot('a duration such as "60s", "500ms" or "2m"')), " ms"),
  read: matching(durationPattern, (text) => parseDuration(text, "")),
  wordOf: (ms) => (ms % 1000 === 0 ? `${ms / 1000}s` : `${ms}ms`),
});

export const choice = <const T extends string>(choices: readonly T[]): OptionType<T> => ({
  placeholder: "choice",
  allowed: choices.join(", "),
  schema: v.picklist(choices, ({ input }) => `unknown value ${JSON.stringify(input)}; use ${either(choices)}`),
  read: (given) => given,
  wordOf: String,
});

export function text(pattern: RegExp, allowed: string): OptionType<string> {
  const wrong = isNot(`valid; expected ${allowed}`);
  return {
    placeholder: "text",
    allowed,
    schema: v.pipe(v.string(wrong), v.regex(pattern, wrong)),
    // YAML takes a version such as 3.5 for a number.
    read: (given) => (typeof given === "number" ? String(given) : given),
    wordOf: String,
  };
}
