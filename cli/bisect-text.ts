// Formats the output of `minos bisect`: its progress, a line for each tested commit, the answer, and its statistics.
//
// A failure may show in only some runs, so each commit is run with many seeds. Its tally counts the runs that
// `reproduced` the failure, that were `clean`, that showed some `other` failure, and that were `unknown`.
import {
  shortHash,
  type BisectOutcome,
  type BisectProgress,
  type BisectReport,
  type Commit,
  type CommitEntry,
} from "../campaign/index.js";
import { plural } from "../common/index.js";

const countFormat = new Intl.NumberFormat("en-US", { maximumFractionDigits: 0 });
const percent = (share: number): string => `${(share * 100).toFixed(share < 0.1 ? 1 : 0)} %`;
/** Rounds down, so that it never overstates the confidence. */
const formatConfidence = (confidence: number): string => `${(Math.floor(confidence * 1000) / 10).toFixed(1)} %`;
const nameOf = (commit: Commit): string => `${shortHash(commit)} ${sanitized(commit.subject)}`;

/** Shortens a text from a commit or a run, and removes its control characters, which could control the terminal. */
const sanitized = (text: string): string => text.replaceAll(/[\p{Cc}\s]+/gu, " ").slice(0, 200);

/** The status line while a commit is tested. `needed` is the number of clean runs that make the commit good. */
export function bisectProgressLine({ commit, stage: activity, tally, needed, left }: BisectProgress): string {
  const { reproduced, clean, other, unknown } = tally;
  const head = `${shortHash(commit)}  ${activity}`;
  const inconclusive = other + unknown === 0 ? "" : `, ${countFormat.format(other + unknown)} inconclusive`;
  const ofNeeded = needed === null ? "" : ` of ${countFormat.format(needed)}`;
  const seen = `${countFormat.format(reproduced)} reproduced, ${countFormat.format(clean)}${ofNeeded} clean`;
  return `${head}  ${seen}${inconclusive}  ${left} ${left === 1 ? "commit" : "commits"} left`;
}

const stateLabels = { good: "good", bad: "BAD ", untestable: "skip", open: "open" } as const;

/** Describes a commit whose test has ended. */
export function entryLine({ commit, state, tally, recorded, reason, tookMs }: CommitEntry): string {
  const { reproduced, clean, other, unknown } = tally;
  const runs = reproduced + clean + other + unknown;

  // `recorded` says that the recorded run, repeated with its own seed, has failed on this commit too.
  const parts = recorded === true ? ["the recorded schedule reproduces it"] : [];
  if (runs > 0) parts.push(`${countFormat.format(reproduced)} of ${countFormat.format(runs)} seeds reproduce it`);
  if (other > 0) parts.push(`${countFormat.format(other)} show another failure`);
  if (unknown > 0) parts.push(`${countFormat.format(unknown)} without a verdict`);

  const seen = reason === null ? parts.join(", ") : sanitized(reason);
  return `${stateLabels[state]}  ${nameOf(commit)}\n      ${seen}  (${(tookMs / 1000).toFixed(1)} s)`;
}

/**
 * The final answer, and the statistics behind it. The `signature` says which violations counted as the failure: those
 * with its fingerprints if it has any, and otherwise those of its classes.
 */
export function bisectLines(report: BisectReport): readonly string[] {
  const { outcome, rate, needed, runs, tried, commits, elapsedMs, signature } = report;
  const lines = [
    ...answerLines(outcome),
    "",
    `looked for  ${(signature.fingerprints ?? signature.classes).join(", ")}`,
  ];

  if (rate !== null) {
    const failing = `${rate.reproduced} of ${countFormat.format(rate.runs)} runs of the bad commit`;
    const interval = `95 % interval ${percent(rate.low)} to ${percent(rate.high)} (Wilson)`;
    lines.push(`fails in    ${failing}: ${percent(rate.reproduced / rate.runs)}, ${interval}`);
  }
  if (needed !== null && Number.isFinite(needed)) lines.push(`good after  ${countFormat.format(needed)} clean runs`);

  const effort = `${countFormat.format(runs)} runs in ${(elapsedMs / 1000).toFixed(1)} s`;
  lines.push(`tried       ${tried.length} of ${countFormat.format(commits)} commits, ${effort}`);
  return lines;
}

function answerLines(outcome: BisectOutcome): readonly string[] {
  switch (outcome.kind) {
    case "found": {
      const { commit, before, confidence, doubt } = outcome;
      return [
        `${doubt === undefined ? "FOUND" : "MAYBE"}  ${commit.hash}`,
        `       ${sanitized(commit.subject)}`,
        `       ${sanitized(commit.author)}, ${commit.date}`,
        `       it reproduces the failure, and ${shortHash(before)} before it does not: confidence ${formatConfidence(confidence)}`,
        ...(doubt === undefined
          ? []
          : [`       but ${shortHash(before)} fails in another way, so the bug may be older: ${sanitized(doubt)}`]),
      ];
    }
    case "cannot narrow":
      return [
        `UNDECIDED  one of these ${outcome.commits.length} commits introduced it (confidence ${formatConfidence(outcome.confidence)}); those between cannot be tested:`,
        ...commitLines(outcome.commits),
      ];
    case "stopped": {
      const reason =
        outcome.by === "budget" ? "the time ran out (a larger --budget lets the search finish)" : "interrupted";
      return [
        `UNDECIDED  ${reason}; ${plural(outcome.commits.length, "commit")} left:`,
        ...commitLines(outcome.commits),
      ];
    }
    case "not as said":
      // The search could not confirm that the bad commit fails and that the good one does not.
      return [`UNDECIDED  ${outcome.why}`];
  }
}

const maxListed = 20;

function commitLines(commits: readonly Commit[]): readonly string[] {
  const lines = commits.slice(0, maxListed).map((commit) => `  ${nameOf(commit)}`);
  return commits.length > maxListed ? [...lines, `  … and ${commits.length - maxListed} more`] : lines;
}

/** The document of `--json`. */
export function bisectDocument({ outcome, rate, ...report }: BisectReport): object {
  return {
    found: outcome.kind === "found" ? outcome.commit : null,
    outcome: outcome.kind,
    ...("doubt" in outcome && { doubt: outcome.doubt }),
    confidence: "confidence" in outcome ? outcome.confidence : null,
    why: outcome.kind === "not as said" ? outcome.why : null,
    left: "commits" in outcome ? outcome.commits : [],
    classes: report.signature.classes,
    fingerprints: report.signature.fingerprints ?? null,
    rate,
    clean_runs_needed: report.needed !== null && Number.isFinite(report.needed) ? report.needed : null,
    commits: report.commits,
    runs: report.runs,
    elapsed_ms: Math.round(report.elapsedMs),
    tried: report.tried.map(({ commit, state, tally, recorded, reason, tookMs }) => ({
      ...commit,
      state,
      ...tally,
      recorded,
      reason,
      took_ms: Math.round(tookMs),
    })),
  };
}
