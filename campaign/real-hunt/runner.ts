// Makes the runs of a hunt on real nodes. It draws each one and its length, and leaves the rest to a campaign's runner.
import { exitCodes, kindOfLine, knownBugsIn, trimData } from "../../run/index.js";
import { isOnlySmall, type RunSummary } from "../batch/run-summary.js";
import type { Cell } from "../record/header.js";
import type { BatchRecord } from "../record/record.js";
import type { Runner } from "../record/session.js";
import { distributionOf } from "../record/tally.js";
import { signatureOf } from "../repro/signature.js";
import type { RealHunt } from "./choices.js";
import { drawRun } from "./draw.js";

/** The nodes' data can take hundreds of megabytes. Only so many runs of each find, and unknown runs, keep it. */
const maxKeptWhole = 2;
/** Boot and end shall take a quarter of a run at most. Above a minute of load, two fifths do: a hunt needs many draws too. */
const loadMsFor = (overheadMs: number): number => Math.max(1.5 * overheadMs, Math.min(60_000, 3 * overheadMs));
/** On a machine that is this busy, faults and elections wait for a processor. So the load gives way. */
const busyShares = { saturated: 0.93, relaxed: 0.75 } as const;
const rateStep = 0.6;

/** Equal for runs with the same failure, and empty without one. A known or documented one hides no other. */
export function findOf({ violations = [] }: Pick<RunSummary, "violations">): string {
  const worst = violations.find(({ known, documented }) => (known ?? documented) === undefined);
  const allowed = violations.find(({ known }) => known === undefined)?.documented?.message;
  if (worst === undefined) return allowed ?? [...knownBugsIn(violations)].join();
  const { isLoss = false, classes, fingerprints = classes } = signatureOf([worst]);
  // All crashes have one signature, so their lines tell them apart.
  return isLoss ? "loss" : `${fingerprints.join()} ${kindOfLine(worst.logLine ?? "")}`;
}

export function realHuntRunner(hunt: RealHunt, record: BatchRecord, ofCampaign: Runner): Runner {
  const { tally } = record;
  const { system } = hunt.prepared;
  const { minMs, defaultMs, maxMs } = hunt.timeLimits;
  const resultsWith = (find?: string) => tally.listed().filter((run) => tally.state(run).last?.find === find);
  /** 0 if the hunt must keep the rate. */
  const rateOf = (cell: Cell): number => (hunt.rates === null ? 0 : (cell.rate_per_s ?? hunt.rates.defaultPerS));
  /** The time that each valid run has taken besides its load, after a first guess. */
  const overheadsMs = [10_000 + 2 * system.timing.electionTimeoutMs];
  let isFirst = true;
  let maxRatePerS = Infinity;
  return {
    ...ofCampaign,
    requestOf(run, leftMs) {
      const overheadMs = distributionOf(overheadsMs).median;
      const small = tally.listed().filter((one) => isOnlySmall(tally.state(one).last ?? {})).length;
      // If runs were too small to count, the next are longer.
      const wantedMs = Math.max(defaultMs, loadMsFor(overheadMs)) * (1 + (2 * small) / Math.max(4, tally.runs));
      const fittedMs = Math.min(maxMs, Math.floor(Math.min(wantedMs, leftMs - overheadMs) / 1000) * 1000);
      if (leftMs - overheadMs < minMs && !isFirst) return null;
      isFirst = false;
      const cell = drawRun(hunt, tally, tally.cellOf(run).seed ?? run, overheadMs);
      const slower = rateOf(cell) > maxRatePerS ? { rate_per_s: maxRatePerS } : {};
      record.drew(run, { ...cell, ...slower, time_limit_ms: Math.max(minMs, fittedMs) });
      return ofCampaign.requestOf(run, leftMs);
    },
    collect(run, made) {
      const result: RunSummary = { ...(ofCampaign.collect?.(run, made) ?? made), find: findOf(made) };
      const { exit_code: code, duration_ms: tookMs, directory } = result;
      const busyShare = result.machine?.busy_share ?? busyShares.relaxed;
      if (busyShare > busyShares.saturated)
        maxRatePerS = Math.max(hunt.rates?.minPerS ?? 0, Math.round(rateStep * rateOf(tally.cellOf(run))));
      else if (busyShare < busyShares.relaxed) maxRatePerS = Math.round(maxRatePerS / rateStep);
      if (code === exitCodes.valid) overheadsMs.push(Math.max(0, tookMs - (tally.cellOf(run).time_limit_ms ?? 0)));
      else if (typeof directory === "string" && resultsWith(result.find).length >= maxKeptWhole)
        void trimData(directory, system.filesToCollect);
      return result;
    },
  };
}
