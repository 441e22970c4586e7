// Formats a verdict for the terminal.
import { asWritten } from "../history/index.js";
import { canaryOf } from "../run/canary/index.js";
import type { Run } from "../run/index.js";
import { describeMeasure, type MeasureBound, type MeasureId, type Verdict, type Violation } from "../checker/index.js";
import { isolationOf, meaningOf, stillHolding } from "../reports/index.js";
import { syncedCopiesOf } from "../run/synced-copies/index.js";
import { counterexampleLines, levelLines } from "./isolation-text.js";
import type { Terminal } from "./terminal.js";

export function verdictLabel(verdict: Verdict, colors: Terminal["colors"]): string {
  const isWeaker = verdict.checkers.some(({ proved }) => proved !== undefined);
  if (verdict.valid === true) return colors.bold(colors.green(isWeaker ? "✓ valid by a weaker check" : "✓ valid"));
  if (verdict.valid === false) return colors.bold(colors.red("✗ VIOLATION"));
  return colors.bold(colors.yellow("? unknown"));
}

/** The first line of a verdict begins with its model. */
export const withModel = ({ consistency }: Verdict, text: string): string =>
  consistency === undefined ? text : `[${consistency}] ${text}`;

export function printVerdict(verdict: Verdict, terminal: Terminal, advice = verdict.unknown[0]?.advice): void {
  const { colors } = terminal;
  const isolation = isolationOf(verdict);
  const lines = verdict.valid === true ? [meaningOf(verdict)] : [];
  if (isolation?.valid === false) lines.push(`The transactions do not satisfy ${isolation.level ?? ""}.`);
  for (const violation of verdict.violations.slice(0, 5)) {
    const { counterexample } = violation;
    lines.push(`${violationTitle(violation, colors.red)}: ${violation.message}`);
    if (counterexample !== undefined) lines.push(...counterexampleLines(counterexample).map((line) => `  ${line}`));
  }
  const more = verdict.violations.length - 5;
  if (more > 0) lines.push(`and ${more} more`);
  lines.push(...stillHolding(verdict));
  // Reasons for "unknown" are noise next to a violation. The verdict file keeps them.
  if (verdict.valid !== false) {
    for (const reason of verdict.unknown) lines.push(`${colors.yellow(reason.code)}: ${reason.message}`);
    if (advice !== undefined) lines.push(`advice: ${advice}`);
  }
  const [headline = verdict.summary, ...others] = lines;
  terminal.out(`\n${verdictLabel(verdict, colors)}  ${withModel(verdict, headline)}`);
  for (const line of others) terminal.out(`  ${line}`);
  for (const other of isolation?.allowed ?? [])
    terminal.out(`  breaks other levels: ${violationTitle(other)}: ${other.message}`);
  for (const warning of verdict.warnings) terminal.out(`  ${colors.yellow("warning")}: ${warning}`);
  if (isolation !== undefined) for (const line of ["", ...levelLines(isolation)]) terminal.out(line);
}

/** `stale read (key "k4")` or `write skew (G2-item)`. */
export function violationTitle(
  { class: formal, name: own = formal, key, counterexample }: Violation,
  paint: (name: string) => string = String,
): string {
  const name = counterexample?.name ?? own;
  if (name !== own) return `${paint(name)} (${formal})`;
  return key === null ? paint(name) : `${paint(name)} (key ${asWritten(key)})`;
}

/** Shown even without a bound, because they are the best indicators of test strength. */
const alwaysShown: readonly MeasureId[] = ["exposing_read_share", "corruptions_caught_share"];

/** Test strength in a few lines: how much the run could have shown. */
export function printStrength(verdict: Verdict, terminal: Terminal): void {
  const { operations, ok, fail, info } = verdict.counts;
  terminal.out(`  ${operations} operations: ${ok} ok, ${fail} fail, ${info} info`);
  const waived = new Map<string, string[]>();
  for (const measure of verdict.strength) {
    const { id, unit, bound } = measure;
    const { name, meaning } = describeMeasure(measure);
    const value = Number(measure.value.toFixed(3));
    if (bound?.kind === "not-asked")
      waived.set(bound.reason, [...(waived.get(bound.reason) ?? []), `${name} ${value}`]);
    const isShown = alwaysShown.includes(id) && measure.subject === null;
    if (!isShown && (bound === null || bound.kind === "not-asked")) continue;
    const how = isShown ? terminal.colors.dim(` (${meaning})`) : "";
    terminal.out(
      `  ${name}: ${value}${unit === "share" ? "" : ` ${unit}`}${terminal.colors.dim(requirementText(bound))}${how}`,
    );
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
  const copies = syncedCopiesOf(verdict);
  const canary = canaryOf(verdict);
  const isolation = isolationOf(verdict);
  return {
    valid: verdict.valid,
    consistency: verdict.consistency,
    summary: verdict.summary,
    ...(isolation === undefined ? {} : { level: isolation.level, levels: isolation.levels }),
    seed,
    directory: directory.path,
    report: directory.reportFile,
    history: directory.historyFile,
    boot_ms: Math.round(result.bootMs),
    teardown_ms: Math.round(result.teardownMs),
    left_behind: result.leftBehind,
    counts: verdict.counts,
    errors: verdict.errors ?? [],
    violations: verdict.violations,
    unknown: verdict.unknown,
    warnings: verdict.warnings,
    strength: verdict.strength,
    not_tested: verdict.notTested ?? [],
    tested: verdict.tested ?? [],
    coverage: result.coverage,
    sizes: result.sizes,
    states: result.states,
    ...(result.frozen == null ? {} : { frozen: result.frozen }),
    ...(canary === null ? {} : { canary }),
    ...(copies === null ? {} : { synced_copies: copies }),
  };
}
