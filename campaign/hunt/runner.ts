// Makes the runs of a hunt on real nodes. Starting a run is left to a campaign's runner; this one says what it gets.
//
// The hunt may begin with a run of experiments (`opening.ts`).
//
// In the search, a find that counts only at normal speed is followed up first (`../summary/finds-at-speed.ts`), and then a failure that
// may hide others (`frequent-failures.ts`). Any other run gets the next turn of the rotation (`rotation.ts`), at the
// speed that suits the machine (`machine-fit.ts`). These decisions read only the hunt's record, so a resumed hunt goes on
// where it has stopped.
import { basename, join } from "node:path";
import { unknownReason } from "../../checker/index.js";
import { trialsIn, familiesOf, isFaultAtPoint } from "../../nemesis/index.js";
import { workloadsOf } from "../../plan/index.js";
import { exitCodes, minBackToBackRatePerS, thresholdsUnlike } from "../../run/index.js";
import { partsOf } from "../../workloads/index.js";
import { isOnlySmall, labelOf, type RunSummary, findAtSpeedOf } from "../batch/run-summary.js";
import { DiskLimit } from "../disk-limit.js";
import { findsAtSpeed, needsFollowUp, type FindAtSpeed } from "../summary/finds-at-speed.js";
import { runNameOf, type Cell } from "../record/header.js";
import { originOf } from "../summary/origin.js";
import { triedPairsOf } from "../summary/reach.js";
import type { BatchRecord } from "../record/record.js";
import type { Runner, Session } from "../course/session.js";
import type { DrawnRun, Tally } from "../record/tally.js";
import { endOfHunt, withLateness } from "./budget.js";
import type { HuntChoice, RealHunt } from "./choices.js";
import { failureKeyOf } from "../summary/failure-key.js";
import { failureGroupsIn } from "./finisher.js";
import { dueContinuingRuns } from "./frequent-failures.js";
import { MachineFit } from "./machine-fit.js";
import { isOpening, openingCell, searchOf } from "./opening.js";
import { avoidingParkedBugs } from "./parked-bugs.js";
import { nextTurn, pairsOf, totalWeightOf, type EndedTurn, type Turn } from "./rotation.js";

/** The load lasts at least this many times as long as the boot and the end of a run, so that little time is wasted. */
const loadPerOverhead = 3;
/** A run whose families have less than this share of all weights is shorter in proportion, down to `minShareOfLength`. */
const shareForFullLength = 0.25;
const minShareOfLength = { usual: 0.4, withFavourite: 0.7 };
/** Each key is read after each restart, so a run with several workloads gives each of them only this many. */
const keysPerWorkload = 4;

/** Extends the session's runner, which starts the runs, by the choice of each run. `record` logs choices and results. */
export function realHuntRunner(
  wholeHunt: RealHunt,
  record: BatchRecord,
  session: Pick<Session, "runner" | "workers" | "untilMs">,
): Runner {
  const { hunt } = avoidingParkedBugs(wholeHunt);
  const { runner: campaignRunner, workers, untilMs } = session;
  const { tally } = record;
  const machine = new MachineFit(hunt, () => (typeof workers === "number" ? workers : workers.limit));
  /** The runs that this process has begun and that have not ended. */
  const underWay = new Map<number, Cell>();
  /** True until this process has requested its first run of the search. */
  let isFirst = true;
  record.hasTraits(hunt.traits);
  // The pairs that are avoided count as possible, so that each summary lists them as untried.
  if (trialsIn(hunt.prepared.plan.nemesis).length > 0) record.canTry(pairsOf(wholeHunt.choices));

  const beganMs = performance.now();
  const budgetMs = Math.max(0, untilMs - beganMs);
  const end = budgetMs === Infinity ? null : endOfHunt(budgetMs, hunt.timeLimits.minMs + machine.overheadMs);
  const reservedMs = end === null ? 0 : budgetMs - end.plannedMs;
  const cutOff = end && { interruptAtMs: beganMs + end.interruptMs, killAtMs: beganMs + end.killMs };

  const diskLimit = new DiskLimit();
  const countFiles = (run: number, result?: RunSummary | null): void => {
    const parent = join(record.folder.directory, runNameOf(record.header, run));
    if (typeof result?.directory === "string") diskLimit.add(join(parent, basename(result.directory)), result);
    diskLimit.addAllIn(parent);
  };

  /** Null if the user has asked only for the opening. */
  const cellOfSearch = (seed: number, loadLeftMs: number): Cell | null => {
    const search = searchOf(hunt, tally);
    if (search === null) return null;

    const others = [...underWay.values()];
    const next = { seed, underWay: others, machine };
    const chosen =
      followUpCell(search, tally, others) ?? continuingCell(search, tally, next) ?? rotatedCell(search, record, next);
    const wantedMs = wantedLengthMs(search, tally, chosen, machine.overheadMs);
    const fittedMs = fittedLengthMs(search, wantedMs, loadLeftMs, machine.overheadMs);
    // A follow-up may need to be longer than any other run. Only the end of the hunt limits it.
    const timeLimitMs = Math.max(fittedMs, Math.min(chosen.time_limit_ms ?? 0, wholeSecondsOf(loadLeftMs)));
    return { ...chosen, time_limit_ms: timeLimitMs };
  };

  return {
    ...campaignRunner,
    async cleanUp() {
      await campaignRunner.cleanUp?.();
      for (const run of tally.drawn.keys()) countFiles(run, tally.state(run).last);
    },

    requestOf(run, leftMs) {
      // The first run is made even if the time is short, so that no hunt ends without one. That also holds after an opening.
      const loadLeftMs = leftMs - reservedMs - machine.overheadMs;
      if (loadLeftMs < hunt.timeLimits.minMs && !isFirst) return null;

      const seed = tally.cellOf(run).seed ?? run;
      const opening =
        underWay.size === 0 ? openingCell(hunt, record, { loadLeftMs, overheadMs: machine.overheadMs }) : null;
      const chosen = opening ?? cellOfSearch(seed, loadLeftMs);
      if (chosen === null) return null;
      isFirst &&= opening !== null;

      const cell = { ...chosen, ...loadOf(hunt, chosen), seed };
      record.drew(run, cell);
      const request = campaignRunner.requestOf(run, leftMs);
      underWay.set(run, cell);
      return request && { ...request, ...(cutOff && { cutOff }), ...(opening && { needsMachine: true }) };
    },

    collect(run, summary) {
      underWay.delete(run);
      const cell = tally.cellOf(run);
      const expectedMs = (cell.time_limit_ms ?? 0) + machine.overheadMs;
      const ended = withLateness(summary, expectedMs, hunt.prepared.plan.recovery_bound_ms);
      const collected = campaignRunner.collect?.(run, ended) ?? ended;

      // Only the boot shows whether the nodes' programs can follow a faster clock, and refuses the run if they cannot.
      const isSpeedRefused = collected.error?.code === "usage" && (cell.speed ?? 1) > 1 && !hunt.pinned.speed;
      if (isSpeedRefused) machine.refuseSpeed();

      const result: RunSummary = {
        ...(isSpeedRefused ? withoutBlameForUsage(collected) : collected),
        states: collected.states?.filter(isFaultAtPoint) ?? [],
        find: failureKeyOf(collected),
      };
      // The opening ends when its work is done, so its time limit says nothing about the time of a boot.
      if (!isOpening({ cell })) machine.learnFrom(cell, result);

      countFiles(run, result);
      return result;
    },

    // A find at speed may never come again, so its run is not replaced, even if the machine was too busy.
    isFinal: (run, result, interrupted) =>
      findAtSpeedOf(result) !== undefined || campaignRunner.isFinal(run, result, interrupted),
  };
}

/** The hunt has chosen the speed, and not the user. So a run that refuses it is unknown, and no mistake of usage. */
function withoutBlameForUsage({ error: _error, ...result }: RunSummary): RunSummary {
  const summary = `${result.summary}. The hunt goes on at normal speed`;
  const unknown = [unknownReason("needs-normal-speed", summary)];
  return { ...result, exit_code: exitCodes.unknown, valid: "unknown", summary, unknown };
}

const wholeSecondsOf = (ms: number): number => Math.floor(ms / 1000) * 1000;

/** A run ends with the hunt if it would be too long, or if the time after it would be too short for another run. */
function fittedLengthMs({ timeLimits }: RealHunt, wantedMs: number, leftMs: number, overheadMs: number): number {
  const { minMs, maxMs } = timeLimits;
  const hasSuccessor = leftMs - wantedMs >= minMs + overheadMs;
  return hasSuccessor ? wantedMs : Math.min(maxMs, Math.max(minMs, wholeSecondsOf(leftMs)));
}

/** How long the load of a run should last, if the hunt has time enough. */
function wantedLengthMs(
  { timeLimits, families, choices }: RealHunt,
  tally: Tally,
  { nodes, nemesis, on_violation: onViolation }: Cell,
  overheadMs: number,
): number {
  const allWeights = totalWeightOf(
    families.map(({ name }) => name),
    families,
  );
  const names = nemesis?.split(",") ?? [];
  const first = names.find((name) => families.find((family) => family.name === name)?.opensEachRun !== true) ?? "";
  const hasFavourite = choices.some((choice) => choice.nodes === nodes && choice.favourites?.includes(first));
  // The run behind a frequent failure is the only one in which its family gets many trials, so it has the full length.
  const hasFullLength = nemesis === null || onViolation === "continue";
  const shareOfWeights = hasFullLength ? 1 : totalWeightOf(names, families) / allWeights;
  const minShare = hasFavourite ? minShareOfLength.withFavourite : minShareOfLength.usual;
  const shareOfLength = Math.min(1, Math.max(minShare, shareOfWeights / shareForFullLength));
  const ownMs = Math.max(timeLimits.minMs, wholeSecondsOf(shareOfLength * timeLimits.defaultMs));

  const usualMs = nodes === 1 ? timeLimits.singleNodeMs : Math.max(ownMs, wholeSecondsOf(loadPerOverhead * overheadMs));
  // The more runs had too few operations or faults for a verdict, the longer the next one is: up to three times.
  const tooSmall = tally.listed().filter((run) => isOnlySmall(tally.state(run).last ?? {})).length;
  const longerMs = usualMs * (1 + (2 * tooSmall) / Math.max(4, tally.runs));
  return Math.min(timeLimits.maxMs, Math.max(usualMs, wholeSecondsOf(longerMs)));
}

/** The fields of a cell that make its load cheap, unless the user has chosen them. */
function loadOf(
  { fullRatePerS, fullKeys, prepared }: RealHunt,
  { workload }: Pick<Cell, "workload">,
): Pick<Cell, "rate_per_s" | "keys"> {
  const offered = [...partsOf(prepared.workload), ...workloadsOf(prepared.system)];
  const names = (workload ?? prepared.workload.name).split(",");
  const workloads = names.map((name) => offered.find((candidate) => candidate.name === name) ?? {});
  // Trials with a steady load get the lowest rate at which a run keeps its requirements of strength.
  const steadyRatePerS = minBackToBackRatePerS(workloads);

  return {
    ...(fullRatePerS !== null && { rate_per_s: Math.min(fullRatePerS, steadyRatePerS) }),
    ...(fullKeys !== null && workloads.length > 1 && { keys: Math.min(fullKeys, keysPerWorkload) }),
  };
}

/** The options of `minos run` for a turn. What the user has pinned is left to the user's own options. */
function cellOfTurn({ pinned }: RealHunt, { size }: HuntChoice, { workloads, families }: Turn, speed: number): Cell {
  const { concurrency, ...sizeOfAny } = size;
  return {
    ...sizeOfAny,
    ...(concurrency !== undefined && workloads.length === 1 && { concurrency }),
    workload: pinned.workload ? null : workloads.join(","),
    nemesis: pinned.nemesis ? null : families.join(","),
    speed,
    settings: null,
    seed: null,
  };
}

/** Reads a turn back from its cell. A pinned option stands for all that the hunt has. */
function turnOfCell({ choices, prepared }: RealHunt, cell: Cell): Turn {
  const { nodes = prepared.plan.nodes, workload, nemesis } = cell;
  const pairs = pairsOf(choices.filter((choice) => choice.nodes === nodes));
  return {
    nodes,
    lengthMs: cell.time_limit_ms,
    workloads: workload?.split(",") ?? [...new Set(pairs.map((pair) => pair.workload))],
    families: nemesis?.split(",") ?? [...new Set(pairs.map((pair) => pair.family))],
  };
}

/** The runs whose failure is a confirmed find, or a known bug that the user has accepted. */
function explainedRunsIn(tally: Tally): readonly number[] {
  return failureGroupsIn(tally).flatMap(({ subject, runs, doubtfulRuns }) =>
    runs
      .filter((run) => run.repeatFolders === undefined && !doubtfulRuns.includes(run))
      .filter((run) => subject.repeats?.is_confirmed === true || labelOf(run) === "known bug")
      .map(({ run }) => run),
  );
}

function endedTurnOf(hunt: RealHunt, { run, cell, result }: DrawnRun, explainedRuns: readonly number[]): EndedTurn {
  // No run can do without what the user has pinned, so the other half of the pair takes all the blame.
  const origin = originOf(result);
  const blamed = origin && {
    workload: hunt.pinned.workload ? null : origin.workload,
    family: hunt.pinned.nemesis ? null : origin.family,
  };

  return {
    ...turnOfCell(hunt, cell),
    begunFamilies: result.reached?.trials.flatMap(familiesOf) ?? [],
    triedPairs: triedPairsOf(result.reached),
    spentMs: spentMsIn(result),
    blamed,
    isExplained: explainedRuns.includes(run),
  };
}

/**
 * The time of each family in a run, or undefined if it had no trials. The end of a run counts for its last trial, so a family
 * pays for the runs that it ends.
 */
function spentMsIn({ reached, duration_ms: durationMs }: RunSummary): EndedTurn["spentMs"] {
  const trials = reached?.trials ?? [];
  const spentMs = new Map<string, number>();

  for (const [index, trial] of trials.entries()) {
    const endNs = trials[index + 1]?.begin_ns ?? Math.max(trial.begin_ns, durationMs * 1e6);
    const lengthMs = (endNs - trial.begin_ns) / 1e6;
    for (const family of familiesOf(trial)) spentMs.set(family, (spentMs.get(family) ?? 0) + lengthMs);
  }
  return spentMs.size === 0 ? undefined : spentMs;
}

const runsOfSearch = ({ endedRuns }: Tally): readonly DrawnRun[] => endedRuns.filter((run) => !isOpening(run));

interface NextRun {
  readonly seed: number;
  /** The cells of the other runs that this process has under way. */
  readonly underWay: readonly Cell[];
  readonly machine: MachineFit;
}

function rotatedCell(
  hunt: RealHunt,
  { header, shard, tally }: BatchRecord,
  { seed, underWay, machine }: NextRun,
): Cell {
  const explainedRuns = explainedRunsIn(tally);
  const rotation = {
    choices: hunt.choices,
    firstSeed: header.work.kind === "hunt" ? header.work.first_seed : seed,
    shard,
    ended: runsOfSearch(tally).map((run) => endedTurnOf(hunt, run, explainedRuns)),
    underWay: underWay.map((cell) => turnOfCell(hunt, cell)),
    families: hunt.families,
  };
  const { choice, ...turn } = nextTurn(rotation, seed);

  const speed = needsNormalSpeed(hunt, tally) ? 1 : machine.speedFor(turn);
  return cellOfTurn(hunt, choice, turn, speed);
}

/** The run that looks behind a frequent failure, on the most usual size that allows its pairs. Null if none is due. */
function continuingCell(hunt: RealHunt, tally: Tally, { underWay, machine }: NextRun): Cell | null {
  if (hunt.pinned.nemesis) return null;

  for (const { workload, families, failedSeeds } of dueContinuingRuns(
    runsOfSearch(tally),
    underWay,
    pairsOf(hunt.choices),
  )) {
    const possibleIn = ({ pairs }: HuntChoice): readonly string[] =>
      families.filter((family) => pairs.some((pair) => pair.workload === workload && pair.family === family));
    const choice = hunt.choices.find((candidate) => possibleIn(candidate).length > 0);
    if (choice === undefined) continue;

    const mayVary = failedSeeds !== undefined && !hunt.pinned.thresholds;
    const thresholds = mayVary ? thresholdsUnlike(failedSeeds, hunt.prepared.system) : null;
    if (failedSeeds !== undefined && thresholds === null) continue;

    const turn = { nodes: choice.nodes, workloads: [workload], families: possibleIn(choice) };
    const speed = needsNormalSpeed(hunt, tally) ? 1 : machine.speedFor(turn);
    return {
      ...cellOfTurn(hunt, choice, turn, speed),
      on_violation: "continue",
      ...(thresholds !== null && { thresholds }),
    };
  }
  return null;
}

/**
 * If the system promises nothing about speed, even a lost write counts only at normal speed. So a faster run is of use
 * only once a valid run has shown that no bug lies in the open, and only until such a violation has shown.
 */
function needsNormalSpeed({ isSpeedPromised, pinned }: RealHunt, { counts, endedRuns }: Tally): boolean {
  if (isSpeedPromised || pinned.speed) return false;
  return counts[exitCodes.valid] === 0 || findsAtSpeed(endedRuns).some((find) => !find.depends_on_time);
}

/**
 * The run that follows up the first find at speed that needs one, or null. It has the size of the run with the find,
 * and of its workloads and families only those in which the find showed. Its `time_limit_ms` is a minimum.
 */
function followUpCell(hunt: RealHunt, { endedRuns }: Tally, underWay: readonly Cell[]): Cell | null {
  const isUnderWay = ({ runs }: FindAtSpeed): boolean => underWay.some((cell) => cell.follows_up === runs[0]);
  const find = findsAtSpeed(endedRuns).find((candidate) => needsFollowUp(candidate) && !isUnderWay(candidate));
  const found = endedRuns.findLast(({ run }) => run + 1 === find?.runs[0]);
  if (find === undefined || found === undefined) return null;

  const { nodes, workloads, families } = turnOfCell(hunt, found.cell);
  const { workload = null, family = null } = find.origin ?? {};
  const choice = hunt.choices.find(
    (candidate) => candidate.nodes === nodes && candidate.pairs.some((pair) => workloads.includes(pair.workload)),
  );
  if (choice === undefined) return null;

  // Some families need a certain workload beside the one that has shown the find, so that one may not suffice alone.
  const sufficesAlone = choice.pairs.some((pair) => pair.workload === workload && pair.family === family);
  const turn = {
    nodes,
    workloads: workload !== null && sufficesAlone && !hunt.pinned.workload ? [workload] : workloads,
    families: family === null ? families : [family],
  };
  return {
    ...cellOfTurn(hunt, choice, turn, 1),
    follows_up: found.run + 1,
    ...(!find.has_lasted && { time_limit_ms: find.needed_ms }),
  };
}
