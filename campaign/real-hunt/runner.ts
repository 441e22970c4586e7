// Makes the runs of a hunt on real nodes. This runner draws each run (`draw.ts`), and fits its length and its rate to
// what it has learnt about the system and the machine. Starting the run is left to a campaign's runner.
import { causeOf } from "../../checker/index.js";
import { kindOfCrash } from "../../common/index.js";
import { exitCodes, knownBugsIn, trimData } from "../../run/index.js";
import { isOnlySmall, suspicionOf, type RunSummary } from "../batch/run-summary.js";
import type { Cell } from "../record/header.js";
import type { BatchRecord } from "../record/record.js";
import type { Runner } from "../record/session.js";
import { distributionOf } from "../record/tally.js";
import { signatureOf } from "../repro/signature.js";
import type { RealHunt } from "./choices.js";
import { drawRun } from "./draw.js";

/**
 * The nodes' data can take hundreds of megabytes. So only the first this many runs of each distinct failure keep it.
 * Each cause in the system counts as one such failure, and so do all other unknown runs together.
 */
const maxRunsKeepingData = 2;
/**
 * The length of the load for runs whose boot and end take `overheadMs`. The load is three times the overhead, so that
 * little time is wasted. But a hunt also needs many runs, so the load is cut to a minute. It is never cut to less than
 * 1.5 times the overhead.
 */
const loadMsFor = (overheadMs: number): number => Math.max(1.5 * overheadMs, Math.min(60_000, 3 * overheadMs));
/**
 * Shares of the processors' time. If they were busier than `saturated` during a run, faults and elections had to wait
 * for them. Later runs are then limited to that run's rate times `rateStep`. After a run in which they were less busy
 * than `relaxed`, the limit is divided by `rateStep`, and so rises again.
 */
const busyShares = { saturated: 0.93, relaxed: 0.75 } as const;
const rateStep = 0.6;

/**
 * A key that is equal for runs with the same failure, and empty for a run without one. A violation that is a known bug,
 * or that the system's documentation allows, decides the key only if the run has no other.
 */
export function failureKeyOf(run: Pick<RunSummary, "valid" | "violations" | "unknown">): string {
  const suspicion = suspicionOf(run);
  if (suspicion !== null) return [causeOf(suspicion), ...knownBugsIn([suspicion])].join();

  const { violations = [] } = run;
  // The worst violation that is neither a known bug nor allowed by the system's documentation.
  const worst = violations.find(({ known, documented }) => (known ?? documented) === undefined);
  const documentedMessage = violations.find(({ known }) => known === undefined)?.documented?.message;
  if (worst === undefined) return documentedMessage ?? [...knownBugsIn(violations)].join();
  const { isLoss = false, classes, fingerprints = classes } = signatureOf([worst]);
  // A signature describes a failure by its classes, and all crashes have the same class. So the key also has the kind
  // of the log line that reported the crash. Lost data shows under many classes, and so gets a single key.
  return isLoss ? "loss" : `${fingerprints.join()} ${kindOfCrash(worst.logLine ?? "")}`;
}

/** Extends `campaignRunner`, which starts the runs, by the drawing of each run. `record` logs draws and results. */
export function realHuntRunner(hunt: RealHunt, record: BatchRecord, campaignRunner: Runner): Runner {
  const { tally } = record;
  const { system } = hunt.prepared;
  const { minMs, defaultMs, maxMs } = hunt.timeLimits;
  const runsWithFailure = (find?: string) => tally.listed().filter((run) => tally.state(run).last?.find === find);
  /** The rate of a drawn run, or 0 if the hunt may not change the rate. */
  const rateOf = (cell: Cell): number => (hunt.rates === null ? 0 : (cell.rate_per_s ?? hunt.rates.defaultPerS));
  /** The time that each valid run has taken besides its load. The first entry is a guess, for the first runs. */
  const overheadsMs = [10_000 + 2 * system.timing.electionTimeoutMs];
  /** True until the first run of this process has been requested. */
  let isFirst = true;
  /** The limit of the rate that this machine's load has called for (see `busyShares`). */
  let maxRatePerS = Infinity;

  return {
    ...campaignRunner,
    requestOf(run, leftMs) {
      const overheadMs = distributionOf(overheadsMs).median;
      const tooSmall = tally.listed().filter((listed) => isOnlySmall(tally.state(listed).last ?? {})).length;
      // The more runs had too few operations or faults for a verdict, the longer the next one is: up to three times.
      const wantedMs = Math.max(defaultMs, loadMsFor(overheadMs)) * (1 + (2 * tooSmall) / Math.max(4, tally.runs));
      // Shorten the load to whole seconds, to the time that the hunt has left, and to the longest allowed length.
      const fittedMs = Math.min(maxMs, Math.floor(Math.min(wantedMs, leftMs - overheadMs) / 1000) * 1000);
      // The first run is made even if the time is short, so that no hunt ends without one.
      if (leftMs - overheadMs < minMs && !isFirst) return null;
      isFirst = false;

      const cell = drawRun(hunt, tally, tally.cellOf(run).seed ?? run, overheadMs);
      const slower = rateOf(cell) > maxRatePerS ? { rate_per_s: maxRatePerS } : {};
      record.drew(run, { ...cell, ...slower, time_limit_ms: Math.max(minMs, fittedMs) });
      return campaignRunner.requestOf(run, leftMs);
    },
    collect(run, summary) {
      const result: RunSummary = {
        ...(campaignRunner.collect?.(run, summary) ?? summary),
        find: failureKeyOf(summary),
      };
      const { exit_code: code, duration_ms: tookMs, directory } = result;

      const busyShare = result.machine?.busy_share ?? busyShares.relaxed;
      if (busyShare > busyShares.saturated)
        maxRatePerS = Math.max(hunt.rates?.minPerS ?? 0, Math.round(rateStep * rateOf(tally.cellOf(run))));
      else if (busyShare < busyShares.relaxed) maxRatePerS = Math.round(maxRatePerS / rateStep);

      if (code === exitCodes.valid) overheadsMs.push(Math.max(0, tookMs - (tally.cellOf(run).time_limit_ms ?? 0)));
      else if (typeof directory === "string" && runsWithFailure(result.find).length >= maxRunsKeepingData)
        void trimData(directory, system.filesToCollect);
      return result;
    },
  };
}
