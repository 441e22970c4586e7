// Prints the result of `minos check-system`. A violation comes first, whatever else is wrong, because it may be the only
// sight of a rare bug. The conclusion about the description comes next, and then its findings and the next command.
import type { Verdict } from "../../checker/index.js";
import { causeOf, failuresOf, withoutSymptoms } from "../../checker/index.js";
import { exitCodeOf, type ExitCode, type Run } from "../../run/index.js";
import { folded, labelled } from "../labelled.js";
import { storyLines } from "../run-end.js";
import type { Terminal } from "../terminal.js";
import type { Finding } from "./findings.js";
import { fromHere } from "../../common/index.js";

type ToldRun = Pick<Run, "summary" | "storyParts"> & { readonly verdict: Verdict };
type Colors = Terminal["colors"];

interface JudgedDescription {
  readonly findings: readonly Finding[];
  /** What the messages call the description, such as "the setup". */
  readonly subject: string;
  /** Set if the application keeps up only with a rate far below the usual one. */
  readonly lowRatePerS?: number | undefined;
  /** The command that makes this check again, and the one that hunts in the same system. */
  readonly commands: { readonly again: string; readonly hunt: string };
}

const adviceOnViolation =
  "If the system promises less than Minos has required, say so, for example with --consistency (docs/own-system.md). Otherwise the report shows a likely bug, and a hunt looks for its cause.";

/** The violation with its story, and what else went wrong in the run. Empty if the run has none. */
export function linesOnViolation(run: ToldRun, colors: Colors): readonly string[] {
  const { verdict } = run;
  if (failuresOf(verdict).length === 0) return [];

  // The smoke test goes on after a violation, so it may also have shown that a node does not recover.
  const reasonsByCause = Map.groupBy(withoutSymptoms(verdict.unknown), causeOf);
  const furtherProblems = [...reasonsByCause.values()].flatMap(([reason]) => reason?.brief ?? reason?.message ?? []);

  return [...storyLines(run, colors), ...furtherProblems.flatMap((problem) => folded("also", problem))];
}

/** Returns the exit code. A wrong description makes the result unknown, because it may have caused a violation. */
export function printResult(
  run: ToldRun & { readonly directory: Pick<Run["directory"], "path" | "reportFile"> },
  description: JudgedDescription,
  terminal: Pick<Terminal, "out" | "colors" | "document">,
): ExitCode {
  const { verdict, directory } = run;
  const { findings, lowRatePerS, commands } = description;
  const { out, colors } = terminal;
  const isWrong = findings.some(({ kind }) => kind === "wrong");
  const valid = isWrong ? "unknown" : verdict.valid;
  // A suspect, such as an overdue effect, is no flaw of the description, and a hunt can look into it.
  const canHunt = !isWrong && (verdict.valid !== "unknown" || failuresOf(verdict).length > 0);
  const next = canHunt ? commands.hunt : commands.again;

  const lines = [
    ...linesOnViolation(run, colors),
    ...folded(labelOf(run, isWrong, colors), conclusionOf(run, description)),
    ...findings.flatMap((finding) => findingLines(finding, colors)),
    ...(lowRatePerS === undefined ? [] : folded("rate", adviceOnRate(lowRatePerS))),
    ...(valid === false ? folded("advice", adviceOnViolation) : []),
    labelled("report", fromHere(directory.reportFile)),
    labelled("next", next),
  ];
  for (const line of lines) out(line);

  const violations = verdict.violations.map((violation) => ({ class: violation.class, message: violation.message }));
  const { summary } = verdict;
  terminal.document({ valid, violations, findings, summary, rate_per_s: lowRatePerS, directory: directory.path, next });
  return exitCodeOf({ valid });
}

function findingLines({ kind, message, advice }: Finding, colors: Colors): readonly string[] {
  const colour = { wrong: colors.red, risky: colors.yellow, missing: colors.yellow, unused: colors.dim }[kind];
  return [...folded(colour(kind), message), ...folded("", `→ ${advice}`)];
}

const adviceOnRate = (ratePerS: number): string =>
  `At more than ${ratePerS} requests a second, runs and hunts would mostly wait for the application's backlog. Set rate_per_s to ${ratePerS} in minos.yaml.`;

/** The label of the conclusion. After a violation, the conclusion is no longer the result, and gets no sign. */
function labelOf({ verdict }: ToldRun, isWrong: boolean, colors: Colors): string {
  if (failuresOf(verdict).length > 0) return "setup";
  if (isWrong) return colors.bold(colors.red("✗ not ready"));
  return colors.bold(verdict.valid === true ? colors.green("✓ ready") : colors.yellow("? unknown"));
}

function conclusionOf({ verdict }: ToldRun, { findings, subject }: JudgedDescription): string {
  const wrongCount = findings.filter(({ kind }) => kind === "wrong").length;
  const wrongThings = `${wrongCount} ${wrongCount === 1 ? "thing is" : "things are"} wrong`;
  const hasRisk = findings.some(({ kind }) => kind === "risky");

  if (verdict.valid === false) {
    if (wrongCount > 0)
      return `${wrongThings} that can cause a violation. Fix ${subject}, and see whether the violation stays.`;
    const caution = hasRisk
      ? ' Each line that begins with "risky" may be a cause of the violation, or its result.'
      : "";
    return `Minos found no mistake in ${subject}.${caution}`;
  }

  if (wrongCount > 0) return `${wrongThings}. Fix ${subject} first, or verdicts will be unreliable.`;
  if (verdict.valid !== true)
    return `Minos saw nothing wrong with ${subject}, but the run was not valid. ${verdict.summary}`;

  const onSystem = "This short run says little about bugs of the system, which a hunt looks for.";
  return hasRisk
    ? `Minos found no mistake in ${subject}, but check each line that begins with "risky" before you trust a verdict. ${onSystem}`
    : `Minos found nothing wrong with ${subject}. ${onSystem}`;
}
