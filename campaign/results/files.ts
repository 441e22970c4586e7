// Writes the results of a command as JUnit XML and as SARIF, the formats that CI systems and code scanning read.
// A message may quote any answer of the system under test, so all texts are escaped.
import { projectFile } from "../../plan/index.js";
import { exitCodes } from "../../run/index.js";
import { casesOf, needsAnnotation, type Case, type Results } from "./results.js";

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
  return allowed.replaceAll(/[&<>"\n]/g, (character) => entities[character] ?? character);
}

/** The element that a JUnit test case gets for each state. */
const junitElements = {
  passed: null,
  violated: "failure",
  failed: "error",
  unknown: "error",
  skipped: "skipped",
  unneeded: "skipped",
} as const;

/** The content of a `<testcase>`, which is empty for a case that passed. */
function contentOf({ state, label, why, more }: Case): string {
  const element = junitElements[state];
  if (element === null) return "";
  const text = escapeXml([why, ...more].join("\n"));
  if (element === "skipped") return `<skipped message="${text}"/>`;
  return `<${element} type="${escapeXml(label)}" message="${escapeXml(why)}">${text}</${element}>`;
}

function testcaseOf(testCase: Case): string {
  const { group, name, tookMs } = testCase;
  const time = (tookMs / 1000).toFixed(3);
  return `    <testcase classname="minos.${group}" name="${escapeXml(name)}" time="${time}">${contentOf(testCase)}</testcase>`;
}

/** The results as JUnit XML. A violation is a `<failure>`, and a case that ran without a verdict is an `<error>`. */
export function junitOf(command: string, results: Results): string {
  const cases = casesOf(results);
  const countOf = (element: string): number => cases.filter(({ state }) => junitElements[state] === element).length;
  const counts = `tests="${cases.length}" failures="${countOf("failure")}" errors="${countOf("error")}" skipped="${countOf("skipped")}"`;
  const suite = [`  <testsuite name="minos ${command}" ${counts}>`, ...cases.map(testcaseOf), "  </testsuite>"];
  return ['<?xml version="1.0" encoding="UTF-8"?>', "<testsuites>", ...suite, "</testsuites>", ""].join("\n");
}

function locationOf(path: string) {
  const uri = path.split("/").map(encodeURIComponent).join("/");
  return { physicalLocation: { artifactLocation: { uri }, region: { startLine: 1 } } };
}

/**
 * SARIF 2.1.0 for the cases that did not pass. `toUri` makes paths repository-relative. GitHub rejects the whole file if
 * one result has no location, so a case without a file is shown at `defaultFile`.
 */
export function sarifOf(
  command: string,
  results: Results,
  version: string,
  toUri: (path: string) => string,
  defaultFile = projectFile,
): unknown {
  const { exitCode } = results;
  const failed = casesOf(results).filter(needsAnnotation);
  const hasVerdict = exitCode === exitCodes.valid || exitCode === exitCodes.violation;
  return {
    $schema: "https://json.schemastore.org/sarif-2.1.0.json",
    version: "2.1.0",
    runs: [
      {
        tool: {
          driver: {
            name: "minos",
            version,
            rules: [...new Set(failed.map(({ label }) => label))].map((id) => ({ id })),
          },
        },
        // GitHub accepts several SARIF files of one tool only if this id tells them apart.
        automationDetails: { id: `minos-${command}/` },
        invocations: [{ executionSuccessful: hasVerdict, exitCode }],
        results: failed.map(({ name, file, label, why, more, fingerprint }) => ({
          ruleId: label,
          // Code scanning fails a pull request for an error. If the command as a whole has passed, only warn.
          level: exitCode === exitCodes.valid ? "warning" : "error",
          message: { text: [`${name}: ${why}`, ...more].join("\n") },
          locations: [locationOf(toUri(file ?? defaultFile))],
          ...(fingerprint === undefined ? {} : { partialFingerprints: { "minos/v1": `${name}/${fingerprint}` } }),
        })),
      },
    ],
  };
}
