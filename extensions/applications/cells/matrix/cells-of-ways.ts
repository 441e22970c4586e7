// Lists the cells that are worth an id: those of the healthy ways, and those of the recoveries that their hits have shown.
//
// A kill costs a restart. But all kills between two steps that persist something leave the same state behind, and the
// latest of them has let the caller do the most, such as answer its client. So only that one is a cell:
//
//   BEGIN  INSERT  ✕ COMMIT  SELECT  SELECT  ✕ POST /mails  ✕ UPDATE ✕
import {
  actsAtAnswer,
  costOf,
  breakages,
  isKill,
  isOfWebhook,
  isSameStep,
  isWebhook,
  nameOfStep,
  outsideServer,
  type Breakage,
  type Hit,
  type WayStep,
} from "../cell.js";
import type { JudgedCell, PlacedCell } from "./attempts.js";
import { goalsOf, stepsOfCaller, type TakenStep, type UsualWay } from "./ways.js";

const ofEffects: readonly Breakage[] = ["answer-lost", "failed-after", "held", "refused-long", "refused-for-good"];
const errors: readonly Breakage[] = ["error-answer", "other-error"];

/** Whether a service only passes on what it is asked, as a pool does. To its callers, its kill is a lost request or answer. */
const onlyForwards = (service: string, steps: readonly TakenStep[]): boolean =>
  stepsOfCaller(steps, service).every(({ step: { kind } }) =>
    steps.some(({ step }) => step.server === service && step.kind === kind),
  );

/** The ways to break one of the `steps`. */
function breakagesOf(taken: TakenStep, steps: readonly TakenStep[]): readonly Breakage[] {
  const { step, hasRequest, hasAnswer, errorCount, persists } = taken;
  if (isWebhook(step)) return breakages.filter(isOfWebhook);

  const ofCaller = stepsOfCaller(steps, step.caller);
  const next = ofCaller[ofCaller.indexOf(taken) + 1];

  const atRequest: readonly Breakage[] = hasRequest ? [...errors.slice(0, errorCount), "request-lost"] : [];
  const atAnswer: readonly Breakage[] = persists ? ["answer-lost", "held"] : ["answer-lost"];
  const ofCall = persists ? ofEffects : [];

  const kills = [
    ...(hasRequest && persists ? (["killed-before"] as const) : []),
    ...(hasAnswer && next?.hasRequest !== true ? (["killed-after"] as const) : []),
  ];

  return [
    ...atRequest,
    ...(step.server === outsideServer ? ofCall : atAnswer.filter(() => hasAnswer)),
    ...(onlyForwards(step.caller, steps) ? [] : kills),
  ];
}

const hitsOn = (steps: readonly TakenStep[]): readonly Hit[] =>
  steps.flatMap((taken) => breakagesOf(taken, steps).map((how) => ({ step: taken.step, how })));

/** Whether no step that persists something lies between this one and a step of its caller with one of these kinds. */
function isNear(step: WayStep, kinds: readonly string[], steps: readonly TakenStep[]): boolean {
  const ofCaller = stepsOfCaller(steps, step.caller);
  const position = ofCaller.findIndex((taken) => taken.step === step);
  const between = (other: number) => ofCaller.slice(Math.min(position, other) + 1, Math.max(position, other));
  return ofCaller.some(
    (taken, other) => kinds.includes(taken.step.kind) && !between(other).some(({ persists }) => persists),
  );
}

/** All single hits on the ways, or only those `around` the steps of some kinds. */
export const firstHitsOf = (ways: readonly UsualWay[], around?: readonly string[]): readonly PlacedCell[] =>
  ways.flatMap(({ steps, variant }, way) =>
    hitsOn(steps)
      .filter(({ step }) => around === undefined || isNear(step, around, steps))
      .map((hit) => ({ way, cell: { hits: [hit], ...(variant && { variant }) } })),
  );

/** So many steps that persist something follow the effect, until an application has noted it and has told its queue. */
const stepsToNoteEffect = 2;

/** Whether a step only tidies up, as a job queue does with many requests. The last one stands for them all. */
function isTidyingUp(step: WayStep, way: UsualWay): boolean {
  const lastGoal = goalsOf(way).at(-1);
  const later = way.steps.slice(lastGoal === undefined ? Infinity : way.steps.indexOf(lastGoal) + 1);
  const position = later.findIndex((usual) => usual.step === step);
  const isAfterNote = later.slice(0, position).filter(({ persists }) => persists).length >= stepsToNoteEffect;
  return position >= 0 && position < later.length - 1 && isAfterNote && step.server !== outsideServer;
}

/**
 * Splits the single hits into those that come first, and those that can wait. A hold of a request shows little that a kill
 * does not, and occupies a worker for long. A variant's step is likely to behave as it has on an earlier way, unless the steps around it differ.
 */
export function byUrgency(cells: readonly PlacedCell[], ways: readonly UsualWay[]) {
  const seen = new Set<string>();
  const isUrgent = ({ cell: { hits }, way }: PlacedCell): boolean =>
    hits.every(({ step, how }) => {
      const steps = stepsOfCaller(ways[way]?.steps ?? [], step.caller).map((usual) => usual.step);
      const position = steps.indexOf(step);
      const neighbour = steps[actsAtAnswer(how) ? position + 1 : position - 1];
      const key = JSON.stringify([step, how, isKill(how) && neighbour]);

      const isNew = !seen.has(key);
      seen.add(key);
      const usualWay = ways[way];
      return (
        isNew &&
        usualWay !== undefined &&
        !isTidyingUp(step, usualWay) &&
        (how !== "held" || step.server === outsideServer)
      );
    });

  const { urgent = [], later = [] } = Object.groupBy(cells, (placed) => (isUrgent(placed) ? "urgent" : "later"));
  return { urgent, later };
}

const isBrief = (how: Breakage): boolean => !["held", "refused-long", "refused-for-good", "webhook-late"].includes(how);

/**
 * The steps after a hit that belong to its recovery, each with a name for its part in that. A usual request has a part too if it comes
 * after a new step, or if the caller turns back to it right after the hit. A sweeper or a handler enqueues a job again in these ways.
 */
function recoveryIn(after: readonly TakenStep[], hit: Hit, way: UsualWay | undefined, usualNames: ReadonlySet<string>) {
  const names = way?.steps.map(({ step }) => nameOfStep(step)) ?? [];
  const ahead = names.slice(way?.steps.findIndex(({ step }) => isSameStep(step, hit.step)));

  return after.flatMap((taken, position) => {
    const name = nameOfStep(taken.step);
    if (!usualNames.has(name)) return taken.hasRequest || taken.persists ? { taken, part: name } : [];
    if (!taken.persists || !taken.hasRequest || name === nameOfStep(hit.step)) return [];

    const previous = stepsOfCaller(after.slice(0, position), taken.step.caller).findLast(({ persists }) => persists);
    const isReaction =
      previous === undefined
        ? taken.step.caller === hit.step.caller && !ahead.includes(name)
        : !usualNames.has(nameOfStep(previous.step));
    return isReaction ? { taken, part: `${name} after ${nameOfStep(previous?.step ?? hit.step)}` } : [];
  });
}

/**
 * The cells with a second hit. Each step of a recovery is broken in each brief way, after the cheapest first hit that leads
 * there. And where a step is tried again, that retry gets the same hit, because a second failure often takes other code.
 */
export function secondHitsOf(results: readonly JudgedCell[], ways: readonly UsualWay[]): readonly PlacedCell[] {
  const keyOf = ({ step, how }: Hit): string => `${nameOfStep(step)} ${how}`;
  const single = results.filter(({ cell }) => cell.hits.length === 1 && cell.under_load !== true);
  const failing = new Set(single.flatMap(({ cell, outcome }) => (outcome === "failed" ? cell.hits.map(keyOf) : [])));
  const knownParts = new Set<string>();
  const usualNames = new Set(ways.flatMap(({ steps }) => steps.map(({ step }) => nameOfStep(step))));
  const retried = new Set<string>();

  const ofRecoveries: PlacedCell[] = [];
  const ofRetries: PlacedCell[] = [];
  const passed = single.filter(({ outcome }) => outcome === "passed");
  for (const { cell, way, attempts } of passed.toSorted((first, second) => costOf(first.cell) - costOf(second.cell))) {
    const [first] = cell.hits;
    const { after = [] } = attempts.find(({ isStruck }) => !isStruck) ?? attempts[0] ?? {};
    if (first === undefined || !isBrief(first.how)) continue;

    const withSecond = ({ step, afterMs }: TakenStep, how: Breakage): PlacedCell => ({
      way,
      cell: { ...cell, hits: [first, { step, how }] },
      secondAfterMs: afterMs,
    });

    for (const { taken, part } of recoveryIn(after, first, ways[way], usualNames)) {
      if (knownParts.has(part)) continue;

      knownParts.add(part);
      const hows = breakagesOf(taken, after).filter((how) => isBrief(how) && how !== "other-error");
      const open = hows.filter((how) => !failing.has(keyOf({ step: taken.step, how })));
      ofRecoveries.push(...open.map((how) => withSecond(taken, how)));
    }

    const retry = after.find(({ step }) => nameOfStep(step) === nameOfStep(first.step));
    const isWorthIt =
      first.step.server === outsideServer ||
      (!isKill(first.how) && first.how !== "other-error" && retry?.persists === true);
    if (retry === undefined || isWebhook(retry.step) || !isWorthIt || retried.has(keyOf(first))) continue;

    retried.add(keyOf(first));
    ofRetries.push(withSecond(retry, first.how));
  }
  return [...ofRecoveries, ...ofRetries];
}

/** The cells that have passed alone, to be tried beside other ids. Only a step that persists something can mishandle a batch. */
export const cellsUnderLoad = (results: readonly JudgedCell[], ways: readonly UsualWay[]): readonly PlacedCell[] =>
  results.flatMap(({ cell, way, outcome }) => {
    const [hit, second] = cell.hits;
    const persists = ways[way]?.steps.some((usual) => usual.step === hit?.step && usual.persists) === true;
    const suits = hit !== undefined && second === undefined && isBrief(hit.how) && hit.how !== "other-error";
    return way === 0 && outcome === "passed" && suits && persists ? { way, cell: { ...cell, under_load: true } } : [];
  });

/** The cells whose last hits break this caller in this way or, if there are none, in any brief way. */
export function likeHit(cells: readonly PlacedCell[], { step, how }: Hit): readonly PlacedCell[] {
  const having = (holds: (last: Breakage) => boolean): readonly PlacedCell[] =>
    cells.filter(({ cell }) => cell.hits.slice(-1).some((last) => last.step.caller === step.caller && holds(last.how)));
  const alike = having((last) => (isKill(how) ? isKill(last) : last === how));
  return alike.length > 0 ? alike : having(isBrief);
}
