// Turns each run of a campaign into a test that calls `minos` in a separate process.
import { rmSync, writeFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { describe, test, type TestContext } from "vitest";
import {
  batch,
  campaignOf,
  classesOf,
  cellFlags,
  cellTitle,
  type CampaignFile,
  type Cell,
  type PlanFields,
  type RunSummary,
} from "../../campaign/index.js";
import { commandOnFile, readPlanFields, type ExactPlan, type WrittenPlan } from "../../plan/index.js";
import { asTyped, exitCodes } from "../../run/index.js";
import { parseDuration } from "../../common/index.js";
import { scratchFolder } from "../../cluster/index.js";
import { attachmentLines, type RunAttachment } from "./attach.js";

/** The fields of a campaign file (`docs/hunt.md#campaigns`) that vitest does not control itself. */
export interface CampaignTests<Plan = WrittenPlan> extends Pick<CampaignFile, "matrix" | "exclude"> {
  /** The fields that all runs share (docs/plans.md). */
  readonly plan?: ExactPlan<Plan>;
  /** Where the runs are kept. Default: `results`, where the tests are run. */
  readonly results?: string;
  /** The time-out of one run. Default: its time limit plus two minutes. */
  readonly timeoutMs?: number;
}

/** The time that a test gets beyond its load, for the boot of the cluster and for the verdict. */
const overheadMs = 120_000;
/** The length of the load that is assumed if the plan has no `time_limit_ms`. */
const defaultLimitMs = 60_000;

/**
 * Declares a test for each run of a campaign's matrix, inside a `describe` with this title. Only a valid run passes.
 * Throws UsageError for an invalid campaign.
 *
 * @example
 * ```ts
 * import { campaign } from "minos-suite/vitest";
 *
 * campaign("the store survives kills and pauses", {
 *   plan: { on: "local", nodes: 3, time_limit_ms: "12s" },
 *   matrix: { workload: ["register"], nemesis: ["kill", "pause"], seed: "1..5" },
 * });
 * ```
 */
export function campaign<Plan = WrittenPlan>(
  title: string,
  { results = "results", timeoutMs, ...file }: CampaignTests<Plan>,
): void {
  const { cells, plans } = campaignOf(file);
  describe(title, () => {
    for (const cell of cells) {
      const plan = plans[cell.entry ?? 0] ?? {};
      const limitMs = timeoutMs ?? timeLimitMsOf(plan) + overheadMs;
      test(cellTitle(cell), { timeout: limitMs }, (context) => runCell(cell, plan, results, context));
    }
  });
}

function timeLimitMsOf({ time_limit_ms: limit }: PlanFields): number {
  if (typeof limit === "number") return limit;
  return typeof limit === "string" ? parseDuration(limit, "time_limit_ms") : defaultLimitMs;
}

/** The body of one test: makes the run of one `cell` of the matrix, and throws unless it is valid. */
async function runCell(cell: Cell, plan: PlanFields, results: string, context: TestContext): Promise<void> {
  const folder = scratchFolder("plan");
  context.onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const planFile = join(folder, "plan.json");
  writeFileSync(planFile, JSON.stringify(plan));

  const args = ["--plan", planFile, "--allow-code", ...cellFlags(cell), "--results", results];
  for await (const [, run] of batch([{ args }], { workers: 1, signal: context.signal })) {
    const attachment = attachmentOf(run);
    if (attachment !== null) context.task.meta.minos = attachment;
    const why = whyNotValid(run);
    if (why === null) return;
    throw new Error([...why, "", ...(attachment === null ? [] : attachmentLines(attachment))].join("\n"));
  }
  throw new Error("the test ended before its run began");
}

/** Returns null if the run did not get as far as a seed and a report. */
function attachmentOf({ seed, report }: RunSummary): RunAttachment | null {
  if (seed === undefined || report === undefined) return null;
  // The run's stored plan has all its options and the faults that it drew, so it alone repeats the run.
  const planFile = relative(process.cwd(), join(dirname(report), "plan.json"));
  const again = commandOnFile("minos run --plan", planFile, readPlanFields(planFile));
  return { seed, report, again: asTyped(again) };
}

/** The lines of the test's error message, or null for a valid run. */
export function whyNotValid(run: RunSummary): readonly string[] | null {
  const { valid, summary, unknown = [], stderr_tail: tail } = run;
  if (run.exit_code === exitCodes.usage) return [`minos did not run: ${summary}`];
  if (valid === undefined) {
    const heading = run.exit_code === exitCodes.unknown ? "no verdict" : "minos crashed";
    return [`${heading}: ${summary}`, String(tail)];
  }
  if (valid === "unknown")
    return [`unknown: ${summary}`, ...unknown.map(({ code, message }) => `  ${code}: ${message}`)];
  return valid ? null : [`violation: ${classesOf(run).join(", ")}`, summary];
}
