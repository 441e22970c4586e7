// Makes a find of each group of failed cells (group.ts), and says which cells must be repeated before it can be believed.
import { itemAt } from "../../../../history/index.js";
import { actsAtAnswer, costOf, isKill, isOfWebhook, isSameStep, keyOfStep, type WayStep } from "../cell.js";
import type { CellFind, Symptom } from "../events.js";
import { siteOf, storyOf } from "../story.js";
import type { JudgedCell, PlacedCell } from "./attempts.js";
import { outerCauses } from "./chains.js";
import { groupFailures, isLoss, spentRescueOf } from "./group.js";
import { stepsOfCaller, type UsualWay } from "./ways.js";

/** A cell that stops the whole application costs a bound and a restart each time, so it gets fewer repeats. */
const repeatsToConfirm = { usual: 5, ofBlockage: 2 };
/** A race may fail only some ids. So many cells of a find are repeated in search of one that always fails. */
const maxRepeatedCells = 2;

const neededRepeatsOf = ({ failures }: JudgedCell): number =>
  failures.some(({ hasBlocked }) => hasBlocked) ? repeatsToConfirm.ofBlockage : repeatsToConfirm.usual;
const lackingRepeatsOf = (result: JudgedCell): number => neededRepeatsOf(result) + 1 - result.attempts.length;
const isRepeated = (result: JudgedCell): boolean => lackingRepeatsOf(result) <= 0;
const alwaysFails = ({ attempts, failures }: JudgedCell): boolean => failures.length === attempts.length;
/** Only a single hit that has failed its own id can join two finds (group.ts). */
const isDoubtful = ({ cell, attempts }: JudgedCell): boolean =>
  cell.hits.length === 1 &&
  cell.under_load !== true &&
  attempts.length === 1 &&
  attempts.some(({ isStruck, symptom }) => isStruck && symptom?.of_later_ids !== true);

/** The cells of a group, with the one first that stands for it best. */
function bestFirst(group: readonly JudgedCell[]): readonly JudgedCell[] {
  const ranksOf = (result: JudgedCell): readonly number[] => [
    Number(!isRepeated(result)),
    Number(!alwaysFails(result)),
    Number(result.failures[0]?.symptom?.of_later_ids === true),
    Number(result.cell.under_load === true),
    result.cell.hits.length,
    // A duplicate is best told at the call that was repeated, and no fix rewords that step.
    Number(result.failures.some(isLoss) || result.cell.hits.at(-1)?.step.kind !== result.failures[0]?.symptom?.route),
    costOf(result.cell),
  ];
  return group.toSorted((first, second) => {
    const others = ranksOf(second);
    return (
      ranksOf(first)
        .map((rank, index) => rank - itemAt(others, index))
        .find(Boolean) ?? 0
    );
  });
}

/** The steps of the caller from the last one that a kill leaves done, to the one that it prevents. */
function stepsAroundKill({ cell, way }: JudgedCell, ways: readonly UsualWay[]): readonly WayStep[] {
  const [hit, second] = cell.hits;
  if (hit === undefined || second !== undefined || !isKill(hit.how)) return [];

  const steps = stepsOfCaller(ways[way]?.steps ?? [], hit.step.caller);
  const position = steps.findIndex(({ step }) => isSameStep(step, hit.step));
  const done = steps.slice(0, actsAtAnswer(hit.how) ? position + 1 : position);
  const from = Math.max(
    0,
    done.findLastIndex(({ persists }) => persists),
  );
  return steps.slice(from, position + 1).map(({ step }) => step);
}

function inOrderOfWay(steps: readonly WayStep[], way: UsualWay | undefined): readonly WayStep[] {
  const positionOf = (wanted: WayStep): number => {
    const position = way?.steps.findIndex(({ step }) => isSameStep(step, wanted)) ?? -1;
    return position < 0 ? Number.MAX_SAFE_INTEGER : position;
  };
  const distinct = [...new Map(steps.map((step) => [keyOfStep(step), step])).values()];
  return distinct.toSorted((first, second) => positionOf(first) - positionOf(second));
}

/** The failed cells with one cause. Those in `behind` lie further down a chain of calls (chains.ts), and say nothing about its place. */
interface Group {
  readonly group: readonly JudgedCell[];
  readonly behind: readonly JudgedCell[];
}

function groupsOf(results: readonly JudgedCell[], ways: readonly UsualWay[]): readonly Group[] {
  const causes = outerCauses(results);
  const direct = results.filter((result) => !causes.has(result));

  return groupFailures(direct, ways).map((group) => ({
    group,
    behind: [...causes].flatMap(([result, cause]) => (group.includes(cause) ? result : [])),
  }));
}

function findOf({ group, behind }: Group, ways: readonly UsualWay[]): CellFind {
  const ranked = bestFirst(group);
  const best = itemAt(ranked, 0);
  const symptom: Symptom = itemAt(best.failures, 0).symptom ?? { class: "" };

  // The window comes from the cells that are as simple as the best one, because the others show nothing more about the flaw.
  const isAsClear = ({ cell, failures }: JudgedCell): boolean =>
    cell.hits.length <= best.cell.hits.length &&
    (cell.under_load !== true || best.cell.under_load === true) &&
    (failures[0]?.symptom?.of_later_ids !== true || symptom.of_later_ids === true);
  const clear = ranked.filter(isAsClear);
  const way = ways[best.way];
  const ofKills = clear.flatMap((result) => stepsAroundKill(result, ways));
  const broken = clear.flatMap(({ cell }) => cell.hits.slice(-1).map(({ step }) => step));
  const rescues = isLoss({ symptom })
    ? clear.flatMap(({ failures }) => spentRescueOf(itemAt(failures, 0), ways) ?? [])
    : [];
  const window = inOrderOfWay([...ofKills, ...broken, ...rescues], way);

  const kills = isLoss({ symptom }) ? clear.flatMap(({ cell }) => cell.hits.filter(({ how }) => isKill(how))) : [];
  const [hit, secondHit] = best.cell.hits;
  const isPlainBreak = hit !== undefined && secondHit === undefined && !isOfWebhook(hit.how);
  const crashWindow = isPlainBreak && kills.length > 0 ? inOrderOfWay(ofKills, way) : [];
  const [, ...repeats] = best.attempts;
  return {
    site: siteOf(symptom, best.cell, window),
    symptom,
    window,
    cell: best.cell,
    cells: [...ranked, ...behind].map(({ cell }) => cell),
    repeats: repeats.length,
    failures: repeats.filter((attempt) => best.failures.includes(attempt)).length,
    is_confirmed: isRepeated(best),
    ids: [...ranked, ...behind].flatMap(({ failures }) => failures.flatMap(({ failedIds }) => failedIds)),
    story: storyOf(symptom, best.cell, crashWindow, kills),
  };
}

export const findsOf = (results: readonly JudgedCell[], ways: readonly UsualWay[]): readonly CellFind[] =>
  groupsOf(results, ways).map((group) => findOf(group, ways));

/**
 * The repeats that the finds still need, with a cell listed once for each. Besides those that confirm a find, each failed cell that another id's
 * hit may have struck gets one, because a cell with a wrong cause would widen a window or join two finds.
 */
export function repeatsOf(results: readonly JudgedCell[], ways: readonly UsualWay[]): readonly PlacedCell[] {
  return groupsOf(results, ways).flatMap(({ group }) => {
    const repeated = group.filter(isRepeated);
    const isSettled = repeated.some(alwaysFails) || repeated.length >= maxRepeatedCells;
    const untried = bestFirst(group).filter(
      (result) => !isRepeated(result) && (alwaysFails(result) || repeated.length === 0),
    );
    const chosen = isSettled ? undefined : untried[0];

    const doubtful = group.filter((result) => result !== chosen && isDoubtful(result));
    const ofChosen = chosen === undefined ? [] : Array.from({ length: lackingRepeatsOf(chosen) }, () => chosen);
    return [...ofChosen, ...doubtful].map(({ cell, way, attempts: [first] }) => ({
      cell,
      way,
      secondAfterMs: first?.secondAfterMs,
      isRepeat: true as const,
      mayBlock: first?.hasBlocked === true,
    }));
  });
}
