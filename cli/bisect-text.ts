// The output of minos bisect: a line for each commit, the answer, and how it was reached.
import {
  short,
  type BisectOutcome,
  type BisectProgress,
  type BisectReport,
  type Commit,
  type CommitEntry,
} from "../campaign/index.js";

const count = new Intl.NumberFormat("en-US", { maximumFractionDigits: 0 });
const percent = (share: number): string => `${(share * 100).toFixed(share < 0.1 ? 1 : 0)} %`;
/** Rounds down, so that it never overstates the confidence. */
const formatConfidence = (confidence: number): string => `${(Math.floor(confidence * 1000) / 10).toFixed(1)} %`;
const nameOf = (commit: Commit): string => `${short(commit)} ${plain(commit.subject)}`;

/** Strips control characters, so that a commit's subject or an answer cannot steer the terminal. */
const plain = (text: string): string => text.replaceAll(/[\p{Cc}\s]+/gu, " ").slice(0, 200);

export function bisectProgressLine({ commit, what, tally, needed, left }: BisectProgress): string {
  const { reproduced, clean, other, unknown } = tally;
  const head = `${short(commit)}  ${what}`;
  const inconclusive = other + unknown === 0 ? "" : `, ${count.format(other + unknown)} inconclusive`;
  const seen = `${count.format(reproduced)} reproduced, ${count.format(clean)}${needed === null ? "" : ` of ${count.format(needed)}`} clean`;
  return `${head}  ${seen}${inconclusive}  ${left} ${left === 1 ? "commit" : "commits"} left`;
}

const stateLabels = { good: "good", bad: "BAD ", untestable: "skip", open: "open" } as const;

export function entryLine({ commit, state, tally, recorded, reason, tookMs }: CommitEntry): string {
  const { reproduced, clean, other, unknown } = tally;
  const runs = reproduced + clean + other + unknown;
  const parts = recorded === true ? ["the recorded schedule reproduces it"] : [];
  if (runs > 0) parts.push(`${count.format(reproduced)} of ${count.format(runs)} seeds reproduce it`);
  if (other > 0) parts.push(`${count.format(other)} show another failure`);
  if (unknown > 0) parts.push(`${count.format(unknown)} without a verdict`);
  const seen = reason === null ? parts.join(", ") : plain(reason);
  return `${stateLabels[state]}  ${nameOf(commit)}\n      ${seen}  (${(tookMs / 1000).toFixed(1)} s)`;
}

export function bisectLines(report: BisectReport): readonly string[] {
  const { outcome, rate, needed, runs, tried, commits, elapsedMs, signature } = report;
  const how = [
    `looked for  ${(signature.fingerprints ?? signature.classes).join(", ")}`,
    ...(rate === null
      ? []
      : [
          `fails in    ${rate.reproduced} of ${count.format(rate.runs)} runs of the bad commit: ${percent(rate.reproduced / rate.runs)}, 95 % interval ${percent(rate.low)} to ${percent(rate.high)} (Wilson)`,
        ]),
    ...(needed === null || !Number.isFinite(needed) ? [] : [`good after  ${count.format(needed)} clean runs`]),
    `tried       ${tried.length} of ${count.format(commits)} commits, ${count.format(runs)} runs in ${(elapsedMs / 1000).toFixed(1)} s`,
  ];
  return [...answerLines(outcome), "", ...how];
}

function answerLines(outcome: BisectOutcome): readonly string[] {
  switch (outcome.kind) {
    case "found": {
      const { commit, before, confidence } = outcome;
      return [
        `FOUND  ${commit.hash}`,
        `       ${plain(commit.subject)}`,
        `       ${plain(commit.author)}, ${commit.date}`,
        `       it reproduces the failure, and ${short(before)} before it does not: confidence ${formatConfidence(confidence)}`,
      ];
    }
    case "cannot narrow":
      return [
        `UNDECIDED  one of these ${outcome.commits.length} commits introduced it (confidence ${formatConfidence(outcome.confidence)}); those between cannot be tested:`,
        ...listed(outcome.commits),
      ];
    case "stopped":
      return [
        `UNDECIDED  ${outcome.by === "budget" ? "the budget ended (more time: --budget)" : "interrupted"}; ${outcome.commits.length} commits are left:`,
        ...listed(outcome.commits),
      ];
    case "not as said":
      return [`UNDECIDED  ${outcome.why}`];
  }
}

const maxListed = 20;

function listed(commits: readonly Commit[]): readonly string[] {
  const lines = commits.slice(0, maxListed).map((commit) => `  ${nameOf(commit)}`);
  return commits.length > maxListed ? [...lines, `  … and ${commits.length - maxListed} more`] : lines;
}

export function bisectDocument({ outcome, rate, ...report }: BisectReport): object {
  return {
    found: outcome.kind === "found" ? outcome.commit : null,
    outcome: outcome.kind,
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
