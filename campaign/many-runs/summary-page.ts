// Turns the summary of a campaign into its page, and into its one sentence.
import { relative, resolve } from "node:path";
import { strengthOf } from "../../checker/index.js";
import { campaignPage, type CampaignPageRun, type PreviousCampaign } from "../../reports/index.js";
import { missingShardsSentence } from "../shards/shards.js";
import { wordOf, type CampaignSummary, type SummaryRow } from "./campaign-summary.js";
import { canaryRows } from "./canary-summary.js";
import { coverageLines } from "./coverage.js";
import { previousCampaign } from "./previous-campaign.js";
import type { RunDocument } from "./runs.js";

/** The page, with links that lead from `directory` to the reports. A `live` page reloads itself. */
export function summaryPage(summary: CampaignSummary, directory: string, live = false): string {
  const { stopped, canary } = summary;
  const sentences = [
    `${sentenceOf(summary)}.`,
    missingShardsSentence(summary.missing_shards),
    stopped === null ? "" : `It was stopped: ${stopped}.`,
  ];
  return campaignPage({
    name: summary.campaign.name,
    valid: summary.valid,
    headline: sentences.filter(Boolean).join(" "),
    runs: summary.results.map((row) => pageRun(row, directory)),
    lines: coverageOf(summary),
    canary: canary === null ? null : canaryRows(canary),
    previous: previousOf(summary, directory),
    live,
  });
}

export const coverageOf = ({ pairs, counts }: CampaignSummary): readonly string[] =>
  coverageLines(pairs, counts[wordOf[0]] ?? 0, counts[wordOf[1]] ?? 0);

const linkTo = (path: string | null | undefined, directory: string): string | null =>
  path == null ? null : relative(resolve(directory), path).split("\\").join("/");

/** `24 runs: 23 valid, 1 violation`. */
export function sentenceOf({ runs, counts, starved, not_run: notRun }: CampaignSummary): string {
  const sum = Object.entries(counts).map(
    ([name, count]) => `${count} ${name}${name === "unknown" && starved > 0 ? ` (${starved} starved)` : ""}`,
  );
  return `${runs} runs: ${[...sum, ...(notRun > 0 ? [`${notRun} not run`] : [])].join(", ")}`;
}

function previousOf(summary: CampaignSummary, directory: string): PreviousCampaign | null {
  const before = previousCampaign(summary, directory);
  if (before === null) return null;
  const { canary, results } = before.summary;
  return {
    link: linkTo(before.page, directory),
    stamp: before.stamp,
    runs: results.map((row) => pageRun(row, directory)),
    canary: canary === null ? null : { caught: canary.caught, of: canary.of },
  };
}

/** The reason that a run gave for not being valid. */
export function reasonOf(row: SummaryRow): string {
  const { message } = (row["error"] ?? {}) as { readonly message?: string };
  return row.summary ?? message ?? "its process printed no document";
}

function pageRun(row: SummaryRow, directory: string): CampaignPageRun {
  const { run, title, workload, nemesis, on, mutant, exit_code: code, attempts, duration_ms: durationMs } = row;
  const starved = row.starved_before;
  const state = code === null ? "not run" : wordOf[code];
  const where = [workload ?? "default", ...(mutant === null ? [] : [mutant]), ...(on === null ? [] : [`on ${on}`])];
  return {
    run,
    title,
    row: where.join(" "),
    column: nemesis ?? "default",
    state,
    seed: row.seed,
    mutant,
    violations: violationsOf(row),
    unknownShare: unknownShare(row),
    detail: state === "valid" || state === "not run" ? "" : reasonOf(row),
    attempts,
    answered: (row["counts"] as { readonly ok?: number } | undefined)?.ok ?? null,
    faults: strengthOf(row).find(({ id }) => id === "confirmed_faults")?.value ?? null,
    durationMs,
    link: linkTo(row.report, directory),
    machine: row.machine ?? null,
    starvedBefore:
      starved === undefined
        ? null
        : {
            detail: starved.summary ?? "",
            durationMs: starved.duration_ms,
            link: linkTo(starved.report, directory),
            machine: starved.machine ?? null,
          },
  };
}

function violationsOf(row: SummaryRow): CampaignPageRun["violations"] {
  const violations = (row.violations ?? []) as readonly Partial<CampaignPageRun["violations"][number]>[];
  return violations.map(({ class: name = "violation", fingerprint = name, sentence = "" }) => ({
    class: name,
    fingerprint,
    sentence,
  }));
}

function unknownShare({ counts }: SummaryRow): number | null {
  const { ok = 0, fail = 0, info = 0 } = (counts ?? {}) as Partial<NonNullable<RunDocument["counts"]>>;
  const all = ok + fail + info;
  return all === 0 ? null : (fail + info) / all;
}
