// Formats a verdict in detail, for `minos check`, `minos replay` and --explain, and as the document of --json.
// run-end.ts has the shorter form with which a run ends.
import { existsSync } from "node:fs";
import { installedSelfTest, type Run } from "../run/index.js";
import { plural, installedExtensions } from "../common/index.js";
import { describeMeasure, setupWarningsOf, type MeasureBound, type MeasureId, type Verdict } from "../checker/index.js";
import {
  examplesNoteOf,
  isolationOf,
  meaningOf,
  ownerSentences,
  stillHolding,
  violationTitle,
} from "../reports/index.js";
import { folded, wrappingResults } from "./labelled.js";
import type { Terminal } from "./terminal.js";
import type { CliExtension, VerdictText } from "./extension.js";

const maxViolations = 5;

function verdictLabel({ valid }: Verdict, colors: Terminal["colors"]): string {
  if (valid === true) return colors.bold(colors.green("✓ valid"));
  if (valid === false) return colors.bold(colors.red("✗ VIOLATION"));
  return colors.bold(colors.yellow("? unknown"));
}

/** The first lines of a result: the verdict, and the consistency model before `text`, as in "[linearizable] …". */
export function headLines(verdict: Verdict, text: string, colors: Terminal["colors"]): readonly string[] {
  const label = verdictLabel(verdict, colors);
  const withModel = verdict.consistency === undefined ? text : `[${verdict.consistency}] ${text}`;

  // A checker sets `proved` if it could show only a weaker property than the one that was asked for.
  const isWeaker = verdict.valid === true && verdict.checkers.some(({ proved }) => proved !== undefined);
  if (!isWeaker) return folded(label, withModel);
  return [`${label} ${colors.bold(colors.green("by a weaker check"))}`, ...folded("", withModel)];
}

export function printVerdict(verdict: Verdict, terminal: Terminal, advice = verdict.unknown[0]?.advice): void {
  const { colors } = terminal;
  const texts = installedExtensions<CliExtension>().flatMap(({ verdictText }) => verdictText ?? []);
  // `allowed` has the anomalies that the requested isolation level permits, but other levels do not.
  const allowed = isolationOf(verdict)?.allowed ?? [];

  const hasViolations = verdict.violations.length > 0;
  const lines = [
    ...(hasViolations ? violationLines(verdict, texts, colors) : headLines(verdict, meaningOf(verdict), colors)),
    ...[...examplesNoteOf(verdict), ...stillHolding(verdict)].flatMap((sentence) => folded("note", sentence)),
    // Next to a violation, the reasons why parts of the run are unknown would only distract. The verdict file keeps them.
    ...(verdict.valid === false ? [] : reasonLines(verdict, advice)),
    ...allowed.flatMap((anomaly) =>
      folded("note", `breaks other levels: ${violationTitle(anomaly)}: ${anomaly.message}`),
    ),
    ...verdict.warnings.flatMap((warning) => folded(colors.yellow("warning"), warning)),
    ...texts.flatMap(({ ofVerdict }) => ofVerdict(verdict)),
  ];
  for (const line of lines) terminal.out(line);
}

/** The name of each violation, with its message and with what the extensions show of it. */
function violationLines(
  verdict: Verdict,
  texts: readonly VerdictText[],
  colors: Terminal["colors"],
): readonly string[] {
  const lines = verdict.violations.slice(0, maxViolations).flatMap((violation, index) => {
    const title = violationTitle(violation);
    const details = [violation.message, ...texts.flatMap(({ ofViolation }) => ofViolation(violation))];
    return [
      ...(index === 0 ? headLines(verdict, title, colors) : folded("also", title)),
      ...details.flatMap((detail) => folded("", detail)),
    ];
  });

  const more = verdict.violations.length - maxViolations;
  return more > 0 ? [...lines, ...folded("also", plural(more, "more violation"))] : lines;
}

/** Why a verdict is unknown, and what to do about that. */
function reasonLines({ unknown, owner }: Verdict, advice: string | undefined): readonly string[] {
  return [
    ...unknown.flatMap(({ code, message }, index) => folded(index === 0 ? "why" : "also", `${code}: ${message}`)),
    ...(owner === undefined ? [] : folded("problem", ownerSentences[owner])),
    ...(advice === undefined ? [] : folded("advice", advice)),
  ];
}

/**
 * The measures that are shown even if nothing is required of them, because they say the most about test strength: the
 * share of reads that could have exposed a bug, the share of deliberately corrupted histories that were caught, and the
 * operations that the other measures leave out.
 */
const alwaysShown: readonly MeasureId[] = [
  "exposing_read_share",
  "corruptions_caught_share",
  "operations_without_quorum",
];

/** Prints the test strength: measures of how much the run could have shown, each with what is required of it. */
export function printStrength(verdict: Verdict, plainTerminal: Terminal): void {
  const terminal = wrappingResults(plainTerminal);
  const { operations, ok, fail, info } = verdict.counts;
  terminal.out(`  ${plural(operations, "operation")}: ${ok} ok, ${fail} fail, ${info} info`);

  printMeasures(
    verdict.strength.filter(({ workload }) => workload === undefined),
    terminal,
  );
  for (const { name, valid, counts } of verdict.workloads ?? []) {
    const outcome = valid === "unknown" ? valid : valid ? "valid" : "violation";
    terminal.out(`  workload ${name}: ${outcome}, ${counts.ok} ok, ${counts.fail} fail, ${counts.info} info`);
  }
}

function printMeasures(measures: Verdict["strength"], terminal: Terminal): void {
  // The measures whose requirement does not apply to this run, by the reason for that.
  const waived = new Map<string, string[]>();
  for (const measure of measures) {
    // `bound` is the minimum or limit that the measure must keep. It is `not-asked` if it does not apply to this run.
    const { id, unit, bound } = measure;
    const { name, meaning } = describeMeasure(measure);
    const value = Number(measure.value.toFixed(3));

    if (bound?.kind === "not-asked")
      waived.set(bound.reason, [...(waived.get(bound.reason) ?? []), `${name} ${value}`]);
    const isAlwaysShown = alwaysShown.includes(id) && measure.subject === null;
    if (!isAlwaysShown && (bound === null || bound.kind === "not-asked")) continue;
    const explanation = isAlwaysShown ? terminal.colors.dim(` (${meaning})`) : "";
    const amount = unit === "share" ? String(value) : `${value} ${unit}`;
    terminal.out(`  ${name}: ${amount}${terminal.colors.dim(requirementText(bound))}${explanation}`);
  }
  for (const [reason, names] of waived) terminal.out(`  not required, ${reason}: ${names.join(", ")}`);
}

function requirementText(bound: MeasureBound | null): string {
  if (bound === null || bound.kind === "not-asked") return "";
  return bound.kind === "at-least" ? ` (minimum ${bound.value})` : ` (limit ${bound.value})`;
}

/** The --json document of a run. Paths are absolute. */
export function resultDocument(result: Run, seed: number): Readonly<Record<string, unknown>> {
  const { verdict, directory } = result;
  const canary = installedSelfTest()?.outcomeOf(verdict) ?? null;
  const isolation = isolationOf(verdict);
  const setupWarnings = setupWarningsOf(verdict);
  return {
    valid: verdict.valid,
    consistency: verdict.consistency,
    summary: verdict.summary,
    report_summary: result.summary,
    story: result.story,
    notes: result.notes,
    promise: result.storyParts.promise,
    ...(isolation === undefined ? {} : { level: isolation.level, levels: isolation.levels }),
    seed,
    directory: directory.path,
    ...(existsSync(directory.reportFile) && { report: directory.reportFile }),
    history: directory.historyFile,
    images: result.images,
    boot_ms: Math.round(result.bootMs),
    teardown_ms: Math.round(result.teardownMs),
    left_behind: result.leftBehind,
    counts: verdict.counts,
    workloads: verdict.workloads,
    errors: verdict.errors ?? [],
    violations: verdict.violations,
    unknown: verdict.unknown,
    ...(verdict.speed && { speed: verdict.speed }),
    owner: verdict.owner,
    warnings: verdict.warnings,
    ...(setupWarnings.length === 0 ? {} : { setup_warnings: setupWarnings }),
    strength: verdict.strength,
    not_tested: verdict.notTested ?? [],
    tested: verdict.tested ?? [],
    coverage: result.coverage,
    sizes: result.sizes,
    states: result.states,
    reached: result.reached,
    ...(result.frozen == null ? {} : { frozen: result.frozen }),
    ...(canary === null ? {} : { canary }),
  };
}
