// The closing lines of a run: verdict, load, what it has not tested, report, and how to repeat it. A valid run
// takes about eight lines. Any other run first says what happened and what to do next.
import { describeKnown, quoted } from "../run/index.js";
import {
  adviceOf,
  causeOf,
  formatErrors,
  grouped,
  topicsOf,
  withoutSymptoms,
  type FaultSpan,
  type Verdict,
} from "../checker/index.js";
import { figuresOf, isolationOf, meaningOf, stillHolding } from "../reports/index.js";
import type { SystemSource } from "../plan/index.js";
import { counterexampleLines, levelLines } from "./isolation-text.js";
import { folded, labelled } from "./labelled.js";
import type { Terminal } from "./terminal.js";
import { verdictLabel, violationTitle, withModel } from "./verdict-text.js";

export interface EndOfRun {
  readonly verdict: Verdict;
  readonly faults: readonly FaultSpan[];
  /** The run's folder, and its report. */
  readonly directory: string;
  readonly report: string;
  /** The command that repeats the run. */
  readonly again: string;
  /** The command that looks for the faults that a violation needs. */
  readonly shrink?: string;
  /** The same run with the system's own client. If that is valid, the user's client is the likely cause. */
  readonly control?: string | undefined;
  readonly isSimulated: boolean;
  /** What a run can show about this system. */
  readonly source?: Pick<SystemSource, "hasLogs" | "tracesMessages">;
}

/** Formats the closing lines. Paths and commands are not wrapped, so that they can be copied. */
export function endOfRun(end: EndOfRun, colors: Terminal["colors"]): readonly string[] {
  const { verdict, report, again } = end;
  const label = verdictLabel(verdict, colors);
  const linesOf = verdict.valid === "unknown" ? unknownLines : verdict.valid ? validLines : violationLines;
  return [...linesOf(end, label), ...checkerLines(verdict), labelled("report", report), labelled("rerun", again)];
}

/** What the checkers measured, and what they find odd but allowed. */
function checkerLines(verdict: Verdict): readonly string[] {
  const figures = figuresOf(verdict).map(({ name, value, unit, detail }) =>
    [`${name}:`, value, unit ?? [], detail === undefined ? [] : `(${detail})`].flat().join(" "),
  );
  return [
    ...verdict.checkers.flatMap(({ warnings = [] }) => warnings).flatMap((message) => folded("warning", message)),
    ...(figures.length === 0 ? [] : folded("metrics", figures.join("; "))),
  ];
}

function validLines({ verdict, faults }: EndOfRun, label: string): readonly string[] {
  const notTested = topicsOf(verdict.notTested ?? []);
  return [
    ...folded(label, withModel(verdict, meaningOf(verdict))),
    ...folded("stats", statsText(verdict, faults)),
    ...(notTested.length === 0 ? [] : folded("not tested", notTested)),
  ];
}

function violationLines(
  { verdict, faults, directory, shrink, control, isSimulated, source }: EndOfRun,
  label: string,
): readonly string[] {
  const [first, ...others] = verdict.violations;
  const isolation = isolationOf(verdict);
  const proof = first?.counterexample === undefined ? [] : counterexampleLines(first.counterexample);
  const more =
    others.length === 0 ? "" : `${first?.message.endsWith(".") === true ? "" : "."} And ${others.length} more.`;
  const folder = quoted(directory);
  // The messages of a node explain its mistakes, and its log explains a crash.
  const isTraced = isSimulated || (source?.tracesMessages && first?.class !== "crash");
  const inLogs = source?.hasLogs === false ? `minos check ${folder}` : `minos logs ${folder} --around violation`;
  const inspectCommand = isTraced ? `minos trace ${folder}` : inLogs;
  const hadFaults = faults.some(({ requested }) => requested !== null);
  return [
    ...folded(label, withModel(verdict, first ? `${violationTitle(first)}: ${first.message}${more}` : verdict.summary)),
    ...proof.map((line) => labelled("", line)),
    ...(isolation?.valid === false ? [labelled("required", isolation.level ?? ""), ...levelLines(isolation)] : []),
    ...stillHolding(verdict).flatMap((message) => folded("", message)),
    ...documentedLines(verdict),
    ...describeKnown(verdict.violations).flatMap((message) => folded("known", message)),
    ...folded("stats", statsText(verdict, faults)),
    labelled("inspect", inspectCommand),
    ...(shrink === undefined || isSimulated || !hadFaults ? [] : [labelled("shrink", shrink)]),
    ...(control === undefined ? [] : [labelled("control", control)]),
  ];
}

/** The source for the first violation must not seem to cover the others. */
function documentedLines({ violations }: Verdict): readonly string[] {
  const documented = violations[0]?.documented;
  if (documented === undefined) return [];
  const others = new Set(violations.filter((one) => one.documented === undefined).map((one) => one.class));
  return [
    ...folded("documented", documented.message),
    labelled("", documented.source),
    ...(others.size === 0 ? [] : folded("", `Minos knows no such source for: ${[...others].join(", ")}.`)),
  ];
}

/** Each cause gets one line, so that none hides behind another. The report has all reasons. */
function unknownLines({ verdict, faults }: EndOfRun, label: string): readonly string[] {
  const [first, ...others] = [...grouped(withoutSymptoms(verdict.unknown), causeOf).values()].flatMap(
    ([reason, ...alike]) => {
      const more = alike.length === 0 ? "" : ` (and ${alike.length} more of this kind)`;
      return reason === undefined ? [] : { why: `${reason.brief ?? reason.message}${more}`, next: adviceOf(reason) };
    },
  );
  return [
    ...folded(label, withModel(verdict, meaningOf(verdict))),
    ...(first === undefined ? [] : [...folded("why", first.why), ...folded("advice", first.next)]),
    ...others.flatMap(({ why }) => folded("also", why)),
    ...folded("stats", statsText(verdict, faults)),
    ...formatErrors(verdict.errors ?? [], 1).flatMap((line) => folded("", line)),
  ];
}

function statsText({ counts }: Verdict, faults: readonly FaultSpan[]): string {
  const byKind = new Map<string, number>();
  for (const { kind, confirmedOn } of faults) if (confirmedOn !== null) byKind.set(kind, (byKind.get(kind) ?? 0) + 1);
  const kinds = [...byKind].map(([kind, count]) => (count === 1 ? kind : `${kind} ×${count}`));
  const { operations, ok, fail, info } = counts;
  const asked = `${operations} operations (${ok} ok, ${fail} failed, ${info} info)`;
  return `${asked}; ${kinds.length === 0 ? "no faults" : `faults: ${kinds.join(", ")}`}`;
}
