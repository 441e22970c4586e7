// The output of --explain: for each violation the operations that contradict each other, and how each key was judged.
import { formatExplanation, type CheckerResult, type Verdict, type Violation } from "../checker/index.js";
import { plural } from "../common/index.js";
import type { JsonValue, Operation, ReadonlyList } from "../history/index.js";
import { wrappingResults } from "./labelled.js";
import type { Terminal } from "./terminal.js";

const maxViolations = 5;
const maxOperations = 20;
const maxKeys = 10;

/** Reads the history. That is slow, and is needed only for a violation that has no explanation of its own. */
type ReadOperations = () => ReadonlyList<Operation>;

export function printExplanation(verdict: Verdict, read: ReadOperations, plainTerminal: Terminal): void {
  const terminal = wrappingResults(plainTerminal);

  // The first few violations are shown. Of the others, the first one of each class is shown too, because the summary
  // of the verdict may name any class.
  const { violations } = verdict;
  const shown = violations.filter((violation, index) => {
    if (index < maxViolations) return true;
    return violations.findIndex((candidate) => candidate.class === violation.class) === index;
  });

  // A violation of transactions has a counterexample, which the verdict has already shown.
  for (const violation of shown) if (violation.counterexample === undefined) printViolation(violation, read, terminal);
  for (const checker of verdict.checkers) printKeys(checker, terminal);
}

function printViolation(violation: Violation, read: ReadOperations, { out, colors }: Terminal): void {
  if (violation.explanation !== undefined) {
    out("");
    for (const line of formatExplanation(violation).split("\n")) out(line === "" ? "" : `  ${line}`);
    out(`  fingerprint: ${violation.fingerprint}`);
    return;
  }

  const operations = violation.operations.flatMap((index) => read().at(index) ?? []);
  if (operations.length === 0) return;

  // A certificate is a small set of operations that proves the violation. The verifier is a second, independent
  // checker.
  const { certificate } = violation;
  const minimal = certificate?.minimal === true ? ", none of which can be left out" : "";
  const verified = certificate?.verified === true ? "; re-checked by the verifier" : "";
  out(
    `\n  ${colors.bold(violation.class)}: ${operations.length} operations contradict each other${minimal}${verified}`,
  );

  const shown = operations.toSorted((left, right) => left.callNs - right.callNs).slice(0, maxOperations);
  for (const operation of shown) out(`    ${lineOf(operation)}`);
  if (operations.length > shown.length) out(`    and ${operations.length - shown.length} more`);
  out(`    fingerprint: ${violation.fingerprint}`);
}

/** Formats `[1203, 1204]  process 3  get → 7`. The times are nanoseconds, or positions in a file that has no times. */
function lineOf(operation: Operation): string {
  const { callNs, returnNs, process } = operation;
  return `[${callNs}, ${returnNs ?? "∞"}]  process ${process}  ${callText(operation)}`;
}

/** Formats `put 7 → ok`. */
export function callText({ function: name, input, output, outcome }: Operation): string {
  const call = input === null ? name : `${name} ${shortJson(input)}`;
  if (outcome === "fail") return `${call} → (failed)`;
  if (outcome === "info") return `${call} → (indeterminate)`;

  // A read that returns null has found the value null. If any other function returns null, it has no result to show.
  const hasValue = output !== null || name === "get";
  return `${call} → ${hasValue ? shortJson(output) : "ok"}`;
}

function shortJson(value: JsonValue): string {
  const json = JSON.stringify(value);
  return json.length > 60 ? `${json.slice(0, 57)}…` : json;
}

function printKeys({ keys }: CheckerResult, { out }: Terminal): void {
  if (keys === undefined || keys.length === 0) return;
  out("");

  for (const { key, valid, engine, operations, durationMs, linearization, reason } of keys.slice(0, maxKeys)) {
    const name = key === null ? "the object" : `key ${shortJson(key)}`;
    let label = "valid";
    if (valid === "unknown") label = "unknown";
    else if (!valid) label = "violation";
    else if (linearization === null && reason !== null) label = "valid by a weaker check";
    out(`  ${name}: ${label}, ${plural(operations, "operation")}, ${engine}, ${durationMs.toFixed(1)} ms`);
  }
  if (keys.length > maxKeys) out(`  and ${plural(keys.length - maxKeys, "more key")}`);
}
