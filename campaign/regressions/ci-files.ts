// JUnit XML and SARIF for `minos ci`. Messages may quote a system's answers, so they are escaped.
import { againOf, needsAnnotation, labelOf, whyOf, type CiResult } from "./ci-report.js";
import type { Outcome } from "./trial.js";

const entities: Readonly<Record<string, string>> = {
  "&": "&amp;",
  "<": "&lt;",
  ">": "&gt;",
  '"': "&quot;",
  "\n": "&#10;",
};

function escapeXml(text: string): string {
  // XML forbids control characters, lone surrogates and non-characters, even when escaped.
  const allowed = text.replaceAll(/[^\n\u0020-\u007e\u00a0-\ud7ff\ue000-\ufffd\u{10000}-\u{10ffff}]/gu, " ");
  return allowed.replaceAll(/[&<>"\n]/g, (one) => entities[one] ?? one);
}

/** JUnit XML. Violations are failures; unknown and crashed trials are errors. */
export function junitOf(results: readonly CiResult[]): string {
  const cases = results.map((result) => {
    const { trial, outcome, tookMs } = result;
    const again = againOf(result);
    const text = escapeXml(again === null ? whyOf(outcome) : `${whyOf(outcome)}\n${again}`);
    const element = outcome.kind === "violated" ? "failure" : "error";
    const inner =
      outcome.kind === "held"
        ? ""
        : outcome.kind === "skipped"
          ? `<skipped message="${text}"/>`
          : `<${element} type="${escapeXml(labelOf(outcome))}" message="${escapeXml(whyOf(outcome))}">${text}</${element}>`;
    const time = (tookMs / 1000).toFixed(3);
    return `    <testcase classname="minos.${trial.part}" name="${escapeXml(trial.name)}" time="${time}">${inner}</testcase>`;
  });
  const of = (kinds: readonly Outcome["kind"][]): number =>
    results.filter(({ outcome }) => kinds.includes(outcome.kind)).length;
  const errors = of(["crashed", "ineffective", "undecided", "starved"]);
  const counts = `tests="${results.length}" failures="${of(["violated"])}" errors="${errors}" skipped="${of(["skipped"])}"`;
  const suite = [`  <testsuite name="minos ci" ${counts}>`, ...cases, "  </testsuite>"];
  return ['<?xml version="1.0" encoding="UTF-8"?>', "<testsuites>", ...suite, "</testsuites>", ""].join("\n");
}

/** SARIF 2.1.0 for the trials that did not hold. `toUri` makes paths repository-relative. */
export function sarifOf(results: readonly CiResult[], version: string, toUri: (path: string) => string): unknown {
  const failed = results.filter(needsAnnotation);
  return {
    $schema: "https://json.schemastore.org/sarif-2.1.0.json",
    version: "2.1.0",
    runs: [
      {
        tool: {
          driver: {
            name: "minos",
            version,
            rules: [...new Set(failed.map(({ outcome }) => labelOf(outcome)))].map((id) => ({ id })),
          },
        },
        results: failed.map((result) => ({
          ruleId: labelOf(result.outcome),
          level: ["violated", "crashed"].includes(result.outcome.kind) ? "error" : "warning",
          message: { text: `${result.trial.name}: ${whyOf(result.outcome)}` },
          locations:
            result.trial.file === null
              ? []
              : [{ physicalLocation: { artifactLocation: { uri: encodeURI(toUri(result.trial.file)) } } }],
          ...(result.outcome.kind === "violated"
            ? { partialFingerprints: { "minos/v1": `${result.trial.name}/${result.outcome.violation.fingerprint}` } }
            : {}),
        })),
      },
    ],
  };
}
