// A checker of one workload sees only that workload's operations, numbered from 0. A verdict is about the whole history.
// So this file translates each index of an operation in a result, and adds the name of the workload.
import type { WorkloadHistory } from "../../history/index.js";
import type { CheckerResult, Explanation, UnknownReason, Violation } from "../common/verdict.js";
import type { Claim } from "../explain/claims.js";

type Translate = (index: number) => number;

/** The names of the fields of any claim that hold numbers or lists of numbers, but not arbitrary values. */
type NumericField<Each = Claim> = Each extends Claim
  ? {
      [Name in keyof Each]-?: Each[Name] extends number | readonly number[] | null | undefined ? Name : never;
    }[keyof Each]
  : never;

/** Whether each numeric field of a claim names operations. The compiler asks for the fields of a new claim here. */
const namesOperations: Readonly<Record<NumericField, boolean>> = {
  operation: true,
  operations: true,
  seenBy: true,
  since: true,
  by: true,
  before: true,
  one: true,
  other: true,
  shownBy: true,
  after: true,
  later: true,
  among: true,
  attempts: false,
  acquired: false,
  released: false,
  count: false,
  unknown: false,
  taken: false,
  put: false,
  least: false,
  most: false,
  added: false,
  lacking: false,
};

/** A copy in which these fields are translated. Each holds an index or a list of them, or is null or absent. */
function withIndices<Holder extends object>(holder: Holder, fields: readonly string[], translate: Translate): Holder {
  const entries = Object.entries(holder).map(([name, value]: [string, unknown]) => {
    if (!fields.includes(name)) return [name, value];
    if (Array.isArray(value)) return [name, (value as readonly number[]).map(translate)];
    return [name, typeof value === "number" ? translate(value) : value];
  });
  return Object.fromEntries(entries) as Holder;
}

const fieldsOfClaims = Object.keys(namesOperations).filter((name) => namesOperations[name as NumericField]);
const fieldsOfViolations = ["operations", "related", "writes", "culprit"] satisfies (keyof Violation)[];

function translateExplanation(explanation: Explanation, translate: Translate): Explanation {
  const { legend, partials, weaker } = explanation;
  return {
    ...explanation,
    legend: legend.map((entry) => withIndices(entry, ["operation"], translate)),
    partials: partials.map((partial) => ({
      ...withIndices(partial, ["order"], translate),
      notPlaced: partial.notPlaced.map((entry) => withIndices(entry, ["operation"], translate)),
    })),
    weaker: {
      ...weaker,
      sequential: withIndices(weaker.sequential, ["witness"], translate),
      guarantees: weaker.guarantees.map((finding) => withIndices(finding, ["witness"], translate)),
    },
  };
}

function translateViolation(violation: Violation, translate: Translate): Violation {
  const { claims, explanation, counterexample } = violation;
  const transactions = counterexample?.transactions.map((shown) => withIndices(shown, ["index"], translate)) ?? [];
  return {
    ...withIndices(violation, fieldsOfViolations, translate),
    ...(claims && { claims: claims.map((claim) => withIndices(claim, fieldsOfClaims, translate)) }),
    ...(explanation && { explanation: translateExplanation(explanation, translate) }),
    ...(counterexample && { counterexample: { ...counterexample, transactions } }),
  };
}

const aboutWorkload = (workload: string, text: string): string => `Workload ${workload}: ${text}`;

/** The violation with the name of its workload, as a field and in its message. */
export function violationOfWorkload(violation: Violation, workload: string): Violation {
  return { ...violation, workload, message: aboutWorkload(workload, violation.message) };
}

/** The reason with the name of its workload. Its message is a clause, and so does not begin with a capital. */
export function reasonOfWorkload(reason: UnknownReason, workload: string): UnknownReason {
  const { message, brief } = reason;
  return {
    ...reason,
    workload,
    message: `workload ${workload}: ${message}`,
    ...(brief === undefined ? {} : { brief: `workload ${workload}: ${brief}` }),
  };
}

/** Turns a result about the history of one workload into a result about the whole history. */
export function inWholeHistory(result: CheckerResult, history: WorkloadHistory): CheckerResult {
  const { name: workload } = history.workload;
  const { message, warnings, measures, figures, keys, allowed } = result;
  const translate: Translate = (index) => history.wholeIndex(index);
  const ofWhole = (violation: Violation) => violationOfWorkload(translateViolation(violation, translate), workload);

  return {
    ...result,
    workload,
    violations: result.violations.map(ofWhole),
    unknown: result.unknown.map((reason) => ({
      ...reasonOfWorkload(reason, workload),
      ...(reason.suspected && { suspected: ofWhole(reason.suspected) }),
    })),
    ...(message === undefined ? {} : { message: aboutWorkload(workload, message) }),
    ...(warnings && { warnings: warnings.map((warning) => `workload ${workload}: ${warning}`) }),
    ...(measures && { measures: measures.map((measure) => ({ ...measure, workload })) }),
    ...(figures && { figures: figures.map((figure) => ({ ...figure, name: `${figure.name} (${workload})` })) }),
    ...(keys && { keys: keys.map((key) => withIndices(key, ["linearization"], translate)) }),
    ...(allowed && { allowed: allowed.map(ofWhole) }),
  };
}
