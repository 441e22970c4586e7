// Formats the closing lines of a run. They begin with the verdict, and end with the report and the commands. In between,
// a valid run says what it has not tested, a violation tells what broke and then the faults, and an unknown run says why
// and what to change.
import { describeKnown, knownBugsIn } from "../run/index.js";
import { plural } from "../common/index.js";
import {
  adviceLines,
  adviceOf,
  causeOf,
  failuresOf,
  formatErrors,
  withoutSymptoms,
  type Verdict,
} from "../checker/index.js";
import { speedText } from "../history/index.js";
import { figuresOf, ownerSentences, type ReportSummary, type StoryParts } from "../reports/index.js";
import { folded, stepLines, labelled } from "./labelled.js";
import type { Terminal } from "./terminal.js";
import { headLines } from "./verdict-text.js";

export interface EndOfRun {
  readonly verdict: Verdict;
  readonly summary: ReportSummary;
  /** What was tested. */
  readonly system: string;
  /** The story of the first violation. */
  readonly storyParts: StoryParts;
  /** The path of the run's HTML report. */
  readonly report: string;
}

/** Formats the closing lines. Paths and commands are not wrapped, so that they can be copied. */
export function endOfRun(end: EndOfRun, colors: Terminal["colors"]): readonly string[] {
  const { verdict, summary, system, report } = end;
  const hasFailure = verdict.valid === false || summary.violations.listed > 0;

  let lines: readonly string[];
  if (verdict.valid === true) lines = validLines(end, colors);
  else if (hasFailure) lines = violationLines(end, colors);
  else lines = unknownLines(end, colors);

  // The story of a violation has the speed, and figures would only distract from it.
  const details = verdict.valid === false ? warningLines(verdict) : [...speedLines(verdict), ...checkerLines(verdict)];
  return [
    ...lines,
    ...details,
    ...folded("system", system),
    labelled("report", report),
    ...summary.commands.map(({ label, command }) => labelled(label, command)),
  ];
}

function speedLines({ speed }: Verdict): readonly string[] {
  if (speed === undefined) return [];
  const warning = speed.keptUp === false ? "; this machine did not keep up with that" : "";
  return folded("speed", `${speedText(speed)}${warning}`);
}

/** The warnings of the checkers about what is odd but allowed, and the figures that they have measured. */
function checkerLines(verdict: Verdict): readonly string[] {
  const figures = figuresOf(verdict).map(({ name, value, unit, detail }) =>
    [`${name}:`, value, unit ?? [], detail === undefined ? [] : `(${detail})`].flat().join(" "),
  );
  return [...warningLines(verdict), ...(figures.length === 0 ? [] : folded("metrics", figures.join("; ")))];
}

const warningLines = ({ checkers }: Verdict): readonly string[] =>
  checkers.flatMap(({ warnings = [] }) => warnings).flatMap((message) => folded("warning", message));

function validLines({ verdict, summary }: EndOfRun, colors: Terminal["colors"]): readonly string[] {
  return [
    ...headLines(verdict, summary.headline, colors),
    ...folded("stats", statsText(summary)),
    ...notTestedLines(verdict),
  ];
}

/** The advice for the most valuable things that the run has not tested, and where to find the others. */
function notTestedLines({ notTested = [] }: Verdict): readonly string[] {
  if (notTested.length === 0) return [];
  const texts = [...adviceLines(notTested), "The report lists all that this verdict says nothing about."];
  return texts.flatMap((text, index) => folded(index === 0 ? "not tested" : "", text));
}

const foldedIfAny = (label: string, sentences: readonly string[]): readonly string[] =>
  sentences.length === 0 ? [] : folded(label, sentences.join(" "));

/** The first violation of a run: its name, what broke, the faults before that, and what else a reader should know. */
export function storyLines(
  { verdict, summary, storyParts }: Pick<EndOfRun, "verdict" | "summary" | "storyParts">,
  colors: Terminal["colors"],
): readonly string[] {
  const { outcome, circumstances, advice, remarks } = storyParts;
  const [first] = failuresOf(verdict);
  // A run has no story if its report could not be written.
  const whatBroke = outcome.length === 0 && first !== undefined ? [first.message] : outcome;

  return [
    ...headLines(verdict, summary.headline, colors),
    ...foldedIfAny("", whatBroke),
    ...(first?.experiment === undefined ? foldedIfAny("faults", circumstances) : stepLines(first.experiment.steps)),
    ...foldedIfAny("advice", advice),
    ...foldedIfAny("note", [...remarks, ...summary.violations.notes]),
  ];
}

/** The proof and the statistics of a violation are in the report and in --json. */
function violationLines(end: EndOfRun, colors: Terminal["colors"]): readonly string[] {
  const { verdict } = end;
  const [first] = failuresOf(verdict);
  const [reason] = verdict.valid === false ? [] : verdict.unknown;

  return [
    ...storyLines(end, colors),
    ...(reason === undefined ? [] : folded("advice", adviceOf(reason))),
    ...documentedLines(verdict),
    ...(first?.known === undefined ? [] : describeKnown(verdict.violations)).flatMap((text) => folded("known", text)),
  ];
}

/**
 * If the system's own documentation admits the first violation, quotes that with its source. It also names the classes
 * of violations that have no such source, so that the quote does not seem to excuse them.
 */
function documentedLines({ violations }: Verdict): readonly string[] {
  const documented = violations[0]?.documented;
  if (documented === undefined) return [];
  const undocumented = new Set(
    violations.filter((violation) => violation.documented === undefined).map((violation) => violation.class),
  );
  return [
    ...folded("documented", documented.message),
    labelled("", documented.source),
    ...(undocumented.size === 0 ? [] : folded("", `Minos knows no such source for: ${[...undocumented].join(", ")}.`)),
  ];
}

/**
 * The lines for an unknown verdict. Its reasons are grouped by cause, and each cause gets one line, so that many
 * reasons of one cause do not push another cause out. The report has all reasons.
 */
function unknownLines({ verdict, summary }: EndOfRun, colors: Terminal["colors"]): readonly string[] {
  const causes: { readonly why: string; readonly next: string }[] = [];
  for (const [reason, ...alike] of Map.groupBy(withoutSymptoms(verdict.unknown), causeOf).values()) {
    if (reason === undefined) continue;
    const more = alike.length === 0 ? "" : ` (and ${alike.length} more of this kind)`;
    causes.push({ why: `${reason.brief ?? reason.message}${more}`, next: adviceOf(reason) });
  }

  const [first, ...others] = causes;
  return [
    ...headLines(verdict, summary.headline, colors),
    ...(verdict.owner === undefined ? [] : folded("problem", ownerSentences[verdict.owner])),
    ...(first === undefined ? [] : [...folded("why", first.why), ...folded("advice", first.next)]),
    ...others.flatMap(({ why }) => folded("also", why)),
    ...[...knownBugsIn(verdict.unknown)].flatMap((bug) => folded("known", bug)),
    ...folded("stats", statsText(summary)),
    ...formatErrors(verdict.errors ?? [], 1).flatMap((line) => folded("", line)),
  ];
}

/** Counts the operations by outcome, and the faults that took effect by kind. */
function statsText({ counts, faults }: ReportSummary): string {
  const kinds = faults.kinds.map(({ kind, confirmed }) => (confirmed === 1 ? kind : `${kind} ×${confirmed}`));

  const { operations, ok, fail, info } = counts;
  const load = `${plural(operations, "operation")} (${ok} ok, ${fail} failed, ${info} info)`;
  return `${load}; ${kinds.length === 0 ? "no faults" : `faults: ${kinds.join(", ")}`}`;
}
