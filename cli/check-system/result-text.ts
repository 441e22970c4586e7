// Prints the result of `minos check-system`. A violation comes first, whatever else is wrong, because it may be the only
// sight of a rare bug. The findings about the description follow, and the conclusion says which of the two to believe.
import { causeOf, failuresOf, groupBy, withoutSymptoms } from "../../checker/index.js";
import { exitCodeOf, type ExitCode, type Run } from "../../run/index.js";
import { folded, labelled } from "../labelled.js";
import type { Terminal } from "../terminal.js";
import { verdictLabel, violationTitle, withModel } from "../verdict-text.js";
import type { Finding } from "./findings.js";

type ToldRun = Pick<Run, "verdict" | "story" | "notes">;

interface JudgedDescription {
  readonly findings: readonly Finding[];
  /** What the messages call the description, such as "the setup". */
  readonly subject: string;
}

const adviceOnViolation =
  "If the system promises less than Minos has required, say so, for example with --consistency (docs/own-system.md). Otherwise the report shows a likely bug, and minos hunt looks for others.";

/** The violation with its story, and what else went wrong in the run. Empty if the run has none. */
export function linesOnViolation({ verdict, story, notes }: ToldRun, colors: Terminal["colors"]): readonly string[] {
  const [first] = failuresOf(verdict);
  if (first === undefined) return [];

  // The smoke test goes on after a violation, so it may also have shown that a node does not recover.
  const reasonsByCause = groupBy(withoutSymptoms(verdict.unknown), causeOf);
  const furtherProblems = [...reasonsByCause.values()].flatMap(([reason]) => reason?.brief ?? reason?.message ?? []);

  return [
    ...folded(verdictLabel(verdict, colors), withModel(verdict, violationTitle(first))),
    ...folded("story", story.length === 0 ? first.message : story.join(" ")),
    ...(notes.length === 0 ? [] : folded("note", notes.join(" "))),
    ...furtherProblems.flatMap((problem) => folded("also", problem)),
    "",
  ];
}

/** Returns the exit code. A wrong description makes the result unknown, because it may have caused a violation. */
export function printResult(
  run: ToldRun & { readonly directory: Pick<Run["directory"], "path" | "reportFile"> },
  description: JudgedDescription,
  terminal: Pick<Terminal, "out" | "colors" | "document">,
): ExitCode {
  const { verdict, directory } = run;
  const { findings } = description;
  const { out, colors } = terminal;
  const valid = findings.some(({ kind }) => kind === "wrong") ? "unknown" : verdict.valid;

  for (const line of linesOnViolation(run, colors)) out(line);
  for (const { kind, message, advice } of findings) {
    const colour = { wrong: colors.red, risky: colors.yellow, missing: colors.yellow, unused: colors.dim }[kind];
    out(`${colour(kind.padEnd(8))} ${message}`);
    out(`         → ${advice}`);
  }

  out(`\n${conclusionOf(run, description)}`);
  if (valid === false) for (const line of folded("advice", adviceOnViolation)) out(line);
  out(labelled("report", directory.reportFile));

  const violations = verdict.violations.map((violation) => ({ class: violation.class, message: violation.message }));
  terminal.document({ valid, violations, findings, summary: verdict.summary, directory: directory.path });
  return exitCodeOf({ valid });
}

function conclusionOf({ verdict }: ToldRun, { findings, subject }: JudgedDescription): string {
  const wrongCount = findings.filter(({ kind }) => kind === "wrong").length;
  const wrongThings = `${wrongCount} ${wrongCount === 1 ? "thing is" : "things are"} wrong`;
  const hasRisk = findings.some(({ kind }) => kind === "risky");

  if (verdict.valid === false) {
    if (wrongCount > 0)
      return `the run has a violation, but ${wrongThings} that can cause one: fix ${subject}, and see whether it stays`;
    const caution = hasRisk ? '; each line that begins with "risky" may be its consequence, or its cause' : "";
    return `the system has shown a violation, and nothing is certainly wrong with ${subject}${caution}`;
  }

  if (wrongCount > 0) return `${wrongThings}: fix ${subject} first, or verdicts will be unreliable`;
  if (verdict.valid !== true)
    return `Minos saw nothing wrong with ${subject}, but the run was not valid: ${verdict.summary}`;
  return hasRisk
    ? `nothing is certainly wrong with ${subject}, but check each line that begins with "risky" before you trust a verdict`
    : `nothing is wrong with ${subject}`;
}
