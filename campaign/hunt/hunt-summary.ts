// The summary of a hunt, or of all its shards, and its page.
import { huntPage } from "../../reports/index.js";
import { quoted } from "../../run/command-line.js";
import { exitCodes, type ExitCode } from "../../run/exit-code.js";
import { violationBound } from "../../run/coverage.js";
import { allShards, missingShardsSentence, shardAt, shardSize } from "../shards/shards.js";
import { usualLoad } from "./hunt-plan.js";
import type { HuntHeader } from "./hunt-record.js";
import type { HuntReport, HuntTally } from "./tally.js";

export type HuntSummary = Readonly<ReturnType<typeof summariseHunt>>;

/** Summarises the header's shard; if it names none, all `shards`. */
export function summariseHunt(header: HuntHeader, tally: HuntTally, shards: number) {
  const report = tally.report();
  const { firstSeed, seeds, shard } = header;
  const gaps = (shard === null ? allShards(shards) : [shard.index]).map((index) => {
    const asked = seeds === null ? 0 : shardSize(seeds, { index, of: shards });
    return { index, asked, first: firstSeed + index - 1 };
  });
  const lacks = ({ asked, first }: (typeof gaps)[number]): boolean => {
    for (let at = 0; at < asked; at += 1) if (!tally.has(first + at * shards)) return true;
    return false;
  };
  // A shard that ends at its first violation is complete.
  const ended = new Set(header.keepGoing ? [] : report.violated.map(({ seed }) => shardAt(seed - firstSeed, shards)));
  // A single hunt ends at whichever limit comes first. Shards promise all their seeds.
  const missing = header.sharded
    ? gaps.filter((gap) => !ended.has(gap.index) && lacks(gap)).map(({ index }) => index)
    : [];
  const exitCode = exitCodeOfHunt(report, missing.length > 0);
  const { skippedFaults, simulatedMs, ...sizes } = report.perRun ?? {};
  return {
    valid: exitCode === exitCodes.valid ? true : exitCode === exitCodes.violation ? false : ("unknown" as const),
    exit_code: exitCode,
    first_seed: firstSeed,
    shard,
    runs: report.runs,
    not_run: Math.max(0, gaps.reduce((sum, { asked }) => sum + asked, 0) - report.runs),
    missing_shards: missing,
    unknown: report.unknown,
    void: report.void,
    violations: report.violations,
    crashed: report.threw,
    violation_rate_below: report.violations > 0 ? null : violationBound(report.valid - report.void),
    operations: report.operations,
    faults: report.faults,
    simulated_ms: Math.round(report.simulatedMs),
    elapsed_ms: Math.round(report.elapsedMs),
    processor_ms: Math.round(report.processorMs),
    states: report.states,
    chance_of_news: report.chanceOfNews,
    per_run: report.perRun === null ? null : { ...sizes, skipped_faults: skippedFaults, simulated_ms: simulatedMs },
    doubtful: report.doubtful.map(({ seed, summary }) => ({ seed, summary })),
    crashes: report.failed.map(({ seed, summary }) => ({ seed, summary })),
    found: report.violated.map(({ seed, classes, checkers, summary }) => ({
      seed,
      classes,
      checkers,
      summary,
      again: huntOfSeed(header, seed),
    })),
  };
}

function exitCodeOfHunt(report: HuntReport, hasGap: boolean): ExitCode {
  if (report.violations > 0) return exitCodes.violation;
  if (report.threw > 0)
    return report.failed.every(({ byModule }) => byModule === true) ? exitCodes.unknown : exitCodes.crash;
  return hasGap || report.valid === report.void ? exitCodes.unknown : exitCodes.valid;
}

/** The command that finds one seed's violation again, and shrinks it. */
function huntOfSeed(header: HuntHeader, seed: number): string {
  const { system, workload, isolation, settings, ratePerS, timeLimitMs } = header;
  const isUsualTime = timeLimitMs === usualLoad.timeLimitMs;
  const options = {
    system: system === "store" ? null : system,
    workload,
    isolation,
    set: settings,
    rate: ratePerS === usualLoad.ratePerS ? null : ratePerS,
    "time-limit": isUsualTime ? null : `${timeLimitMs}ms`,
    "search-time": isUsualTime ? null : "1h",
  };
  const words = Object.entries(options).flatMap(([name, value]) =>
    value == null ? [] : [`--${name} ${quoted(String(value))}`],
  );
  return ["minos hunt", `--seed ${seed} --runs 1`, ...words].join(" ");
}

/** `400 seeds: 2 violations, 1 unknown, 100 not run`. */
export function sentenceOfHunt({ runs, violations, unknown, crashed, not_run: notRun }: HuntSummary): string {
  const others = Object.entries({ unknown, crashed, "not run": notRun }).filter(([, count]) => count > 0);
  return [
    `${runs} seeds: ${violations} violation${violations === 1 ? "" : "s"}`,
    ...others.map(([word, count]) => `${count} ${word}`),
  ].join(", ");
}

/** A `live` page reloads itself. */
export function huntPageOf(summary: HuntSummary, live = false): string {
  const { valid, found, crashes, doubtful, violation_rate_below: bound } = summary;
  return huntPage({
    valid,
    headline: `${sentenceOfHunt(summary)}. ${missingShardsSentence(summary.missing_shards)}`.trim(),
    found,
    withoutVerdict: [...crashes, ...doubtful],
    figures: {
      "first seed": String(summary.first_seed),
      operations: summary.operations,
      "confirmed faults": summary.faults,
      "simulated minutes": summary.simulated_ms / 60_000,
      "processor minutes": summary.processor_ms / 60_000,
      "protocol states": summary.states,
      ...(bound === null ? {} : { "rate of violations, at 95 %": `below ${Number((bound * 100).toPrecision(3))} %` }),
    },
    live,
  });
}
