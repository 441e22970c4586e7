// Formats a verdict in detail, for `minos check`, `minos replay` and --explain, and as the document of --json.
// run-end.ts has the shorter form with which a run ends.
import { asWritten } from "../history/index.js";
import { installedSelfTest, type Run } from "../run/index.js";
import { plural, installedExtensions } from "../common/index.js";
import { describeMeasure, type MeasureBound, type MeasureId, type Verdict, type Violation } from "../checker/index.js";
import { isolationOf, meaningOf, ownerSentences, stillHolding } from "../reports/index.js";
import type { Terminal } from "./terminal.js";
import type { CliExtension } from "./extension.js";

const maxViolations = 5;

export function verdictLabel(verdict: Verdict, colors: Terminal["colors"]): string {
  // A checker sets `proved` if it could show only a weaker property than the one that was asked for.
  const isWeaker = verdict.checkers.some(({ proved }) => proved !== undefined);
  if (verdict.valid === true) return colors.bold(colors.green(isWeaker ? "✓ valid by a weaker check" : "✓ valid"));
  if (verdict.valid === false) return colors.bold(colors.red("✗ VIOLATION"));
  return colors.bold(colors.yellow("? unknown"));
}

/** Puts the consistency model before the first line of a verdict, as in "[linearizable] …". */
export const withModel = ({ consistency }: Verdict, text: string): string =>
  consistency === undefined ? text : `[${consistency}] ${text}`;

export function printVerdict(verdict: Verdict, terminal: Terminal, advice = verdict.unknown[0]?.advice): void {
  const { colors } = terminal;
  const isolation = isolationOf(verdict);
  const texts = installedExtensions<CliExtension>().flatMap(({ verdictText }) => verdictText ?? []);

  const lines = verdict.valid === true ? [meaningOf(verdict)] : [];
  if (isolation?.valid === false) lines.push(`The transactions do not satisfy ${isolation.level ?? ""}.`);
  for (const violation of verdict.violations.slice(0, maxViolations)) {
    lines.push(`${violationTitle(violation, colors.red)}: ${violation.message}`);
    lines.push(...texts.flatMap(({ ofViolation }) => ofViolation(violation)).map((line) => `  ${line}`));
  }
  const more = verdict.violations.length - maxViolations;
  if (more > 0) lines.push(`and ${more} more`);
  lines.push(...stillHolding(verdict));

  // Next to a violation, the reasons why parts of the run are unknown would only distract. The verdict file keeps them.
  if (verdict.valid !== false) {
    for (const reason of verdict.unknown) lines.push(`${colors.yellow(reason.code)}: ${reason.message}`);
    if (verdict.owner !== undefined) lines.push(`problem: ${ownerSentences[verdict.owner]}`);
    if (advice !== undefined) lines.push(`advice: ${advice}`);
  }

  const [headline = verdict.summary, ...others] = lines;
  terminal.out(`\n${verdictLabel(verdict, colors)}  ${withModel(verdict, headline)}`);
  for (const line of others) terminal.out(`  ${line}`);
  // `allowed` has the anomalies that the requested isolation level permits, but other levels do not.
  for (const anomaly of isolation?.allowed ?? [])
    terminal.out(`  breaks other levels: ${violationTitle(anomaly)}: ${anomaly.message}`);
  for (const warning of verdict.warnings) terminal.out(`  ${colors.yellow("warning")}: ${warning}`);
  for (const line of texts.flatMap(({ ofVerdict }) => ofVerdict(verdict))) terminal.out(line);
}

/**
 * Names a violation, as in `stale read (key "k4")`. An anomaly of transactions adds its class: `write skew (G2-item)`.
 */
export function violationTitle(violation: Violation, paint: (name: string) => string = String): string {
  const { key, counterexample } = violation;
  const name = violation.name ?? violation.class;
  const anomalyName = counterexample?.name ?? name;

  if (anomalyName !== name) return `${paint(anomalyName)} (${violation.class})`;
  return key === null ? paint(name) : `${paint(name)} (key ${asWritten(key)})`;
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
export function printStrength(verdict: Verdict, terminal: Terminal): void {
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
  return {
    valid: verdict.valid,
    consistency: verdict.consistency,
    summary: verdict.summary,
    story: result.story,
    notes: result.notes,
    promise: result.promise,
    ...(isolation === undefined ? {} : { level: isolation.level, levels: isolation.levels }),
    seed,
    directory: directory.path,
    report: directory.reportFile,
    history: directory.historyFile,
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
