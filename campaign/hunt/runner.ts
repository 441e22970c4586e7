// Makes the runs of a hunt on real nodes. Starting a run is left to a campaign's runner; this one says what it gets.
//
// The hunt may begin with a run of experiments (`opening.ts`).
//
// In the search, a failure at a higher speed is first repeated at normal speed (`../summary/finds-at-speed.ts`). Any other run gets
// the next turn of the scheduler (`scheduler.ts`), at the speed that suits the machine (`machine-fit.ts`). These decisions read only
// the hunt's record, so a resumed hunt goes on where it has stopped.
import { basename, join } from "node:path";
import { unknownReason } from "../../checker/index.js";
import { trialsIn, familiesOf, isFaultAtPoint } from "../../nemesis/index.js";
import { workloadsOf } from "../../plan/index.js";
import { exitCodes, minBackToBackRatePerS, type PartOfHunt } from "../../run/index.js";
import { partsOf } from "../../workloads/index.js";
import { type RunSummary, findAtSpeedOf } from "../batch/run-summary.js";
import { DiskLimit } from "../disk-limit.js";
import { findsAtSpeed, needsFollowUp, type FindAtSpeed } from "../summary/finds-at-speed.js";
import { runNameOf, type Cell } from "../record/header.js";
import { decisiveFailureOf, originOf } from "../summary/origin.js";
import { triedPairsOf } from "../summary/reach.js";
import type { BatchRecord } from "../record/record.js";
import type { Runner, Session } from "../course/session.js";
import type { DrawnRun, Tally } from "../record/tally.js";
import { endOfHunt, withLateness } from "./budget.js";
import type { HuntChoice, RealHunt } from "./choices.js";
import { failureKeyOf } from "../summary/failure-key.js";
import { foundBeforeIn, thresholdsBehindFrequentBug } from "./found-before.js";
import { MachineFit } from "./machine-fit.js";
import { isOpening, openingCell, searchOf } from "./opening.js";
import { avoidingParkedBugs } from "./parked-bugs.js";
import { leastLoadMs, loadLengthMs, wholeSecondsOf, type TimeForRun } from "./run-length.js";
import { nextTurn } from "./scheduler.js";
import { familiesIn, pairsOf, workloadsIn, type EndedTurn, type Turn } from "./turns.js";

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
  /** The time that was left when this process requested its first run of the search. Null until then. */
  let searchMs: number | null = null;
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
    const time = { loadLeftMs, overheadMs: machine.overheadMs };
    return (
      followUpCell(search, tally, others, time) ??
      scheduledCell(search, record, { seed, underWay: others, machine, time })
    );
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
      if (searchMs !== null && loadLeftMs < leastLoadMs(hunt, searchMs)) return null;

      const seed = tally.cellOf(run).seed ?? run;
      const opening =
        underWay.size === 0 ? openingCell(hunt, record, { loadLeftMs, overheadMs: machine.overheadMs }) : null;
      const chosen = opening ?? cellOfSearch(seed, loadLeftMs);
      if (chosen === null) return null;
      if (opening === null) searchMs ??= loadLeftMs;

      const cell = { ...chosen, ...loadOf(hunt, chosen), seed };
      record.drew(run, cell);
      const request = campaignRunner.requestOf(run, leftMs);
      underWay.set(run, cell);
      if (request === null || !("args" in request)) return request;

      // The opening divides its own time, and goes on after each of its failures anyway.
      const part: PartOfHunt = {
        ...(end && { endByUnixMs: Math.round(Date.now() + beganMs + end.verdictMs - performance.now()) }),
        foundBefore: foundBeforeIn(tally.endedRuns),
      };
      const args = opening === null ? [...request.args, "--part-of-hunt", JSON.stringify(part)] : request.args;
      return { ...request, args, ...(cutOff && { cutOff }), ...(opening && { needsMachine: true }) };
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
function cellOfTurn({ pinned }: RealHunt, { size }: HuntChoice, turn: Turn, speed: number): Cell {
  const { workloads, families, lengthMs } = turn;
  const { concurrency, ...sizeOfAny } = size;
  return {
    ...sizeOfAny,
    ...(concurrency !== undefined && workloads.length === 1 && { concurrency }),
    workload: pinned.workload ? null : workloads.join(","),
    nemesis: pinned.nemesis ? null : families.join(","),
    speed,
    settings: null,
    seed: null,
    time_limit_ms: lengthMs,
  };
}

/** Reads a turn back from its cell. A pinned option stands for all that the hunt has. */
function turnOfCell({ choices, prepared }: RealHunt, cell: Cell): Turn {
  const { nodes = prepared.plan.nodes, workload, nemesis } = cell;
  const pairs = pairsOf(choices.filter((choice) => choice.nodes === nodes));
  return {
    nodes,
    lengthMs: cell.time_limit_ms ?? prepared.plan.time_limit_ms,
    workloads: workload?.split(",") ?? workloadsIn(pairs),
    families: nemesis?.split(",") ?? familiesIn(pairs),
  };
}

/** The end of a run counts for its last trial, so a family pays for the runs that it ends. */
function endedTurnOf(hunt: RealHunt, { cell, result }: DrawnRun): EndedTurn {
  const { reached, sizes, duration_ms: durationMs } = result;
  const begun = reached?.trials ?? [];
  const trials = begun.map((trial, index) => {
    const endNs = begun[index + 1]?.begin_ns ?? Math.max(trial.begin_ns, durationMs * 1e6);
    const { operations = (sizes?.operations ?? 0) / begun.length } = trial;
    return { families: familiesOf(trial), lengthMs: (endNs - trial.begin_ns) / 1e6, operations };
  });

  const hasGoneOn = decisiveFailureOf(result)?.wasFoundBefore === true;
  return { ...turnOfCell(hunt, cell), trials, blamed: hasGoneOn ? null : originOf(result) };
}

interface NextRun {
  readonly seed: number;
  /** The cells of the other runs that this process has under way. */
  readonly underWay: readonly Cell[];
  readonly machine: MachineFit;
  readonly time: TimeForRun;
}

function scheduledCell(hunt: RealHunt, { header, shard, tally }: BatchRecord, next: NextRun): Cell {
  const { seed, underWay, machine, time } = next;
  const ended = tally.endedRuns.filter((run) => !isOpening(run));
  const search = {
    choices: hunt.choices,
    firstSeed: header.work.kind === "hunt" ? header.work.first_seed : seed,
    shard,
    ended: ended.map((run) => endedTurnOf(hunt, run)),
    underWay: underWay.map((cell) => turnOfCell(hunt, cell)),
    isProven: tally.endedRuns.some(({ result }) => triedPairsOf(result.reached).length > 0),
    overheadMs: time.overheadMs,
  };
  const { choice, ...turn } = nextTurn(search, seed, (nodes) => loadLengthMs(hunt, tally, nodes, time));

  const speed = needsNormalSpeed(hunt, tally) ? 1 : machine.speedFor(turn);
  const thresholds = hunt.pinned.thresholds ? null : thresholdsBehindFrequentBug(ended, seed, hunt.prepared.system);
  return { ...cellOfTurn(hunt, choice, turn, speed), ...(thresholds !== null && { thresholds }) };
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
 * and of its workloads and families only those in which the find showed.
 */
function followUpCell(hunt: RealHunt, tally: Tally, underWay: readonly Cell[], time: TimeForRun): Cell | null {
  const { endedRuns } = tally;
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
  // A follow-up may need to be longer than any other run. Only the end of the hunt limits it.
  const neededMs = find.has_lasted ? 0 : Math.min(find.needed_ms, wholeSecondsOf(time.loadLeftMs));
  const turn = {
    nodes,
    workloads: workload !== null && sufficesAlone && !hunt.pinned.workload ? [workload] : workloads,
    families: family === null ? families : [family],
    lengthMs: Math.max(neededMs, Math.min(hunt.timeLimits.shortMs, loadLengthMs(hunt, tally, nodes, time))),
  };
  return { ...cellOfTurn(hunt, choice, turn, 1), follows_up: found.run + 1 };
}
