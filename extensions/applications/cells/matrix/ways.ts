// Learns the ways of healthy ids from the steps that a few dozen of them have taken.
//
// Not all ids take the same steps. If the key or the id of a submit tells whether a step will come, the ids with that step
// and those without it are two variants, and each has a way of its own. Any other step that only some ids take is optional:
//
//   id % 3 = 0    INSERT  LPUSH  BRPOP  POST /vouchers  POST /mails
//   the others    INSERT  LPUSH  BRPOP  (SELECT rates)  POST /mails
import { isCall, isOfVariant, isSameStep, isWebhook, keyOfStep, type Variant, type WayStep } from "../cell.js";

/** What decides how a step can be broken. */
export interface StepTraits {
  /** False if Minos learns the id only from the answer, as when a poll hands out a job. */
  readonly hasRequest: boolean;
  readonly hasAnswer: boolean;
  /** With how many sorts of errors its server could answer. */
  readonly errorCount: number;
  /** Whether the step may leave something that outlasts its caller. A read does not, nor does a write before its commit. */
  readonly persists: boolean;
}

/** A step that one id has taken. */
export interface TakenStep extends StepTraits {
  readonly step: WayStep;
  /** The time since the id's submit, or since its latest hit. */
  readonly afterMs: number;
}

export interface HealthyId {
  readonly id: number;
  readonly key: string;
  readonly steps: readonly TakenStep[];
}

export interface UsualStep extends TakenStep {
  /** The share of the way's ids that have taken the step. */
  readonly share: number;
}

export interface UsualWay {
  readonly steps: readonly UsualStep[];
  readonly variant?: Variant | undefined;
  readonly ids: readonly number[];
}

/** A step that fewer ids have taken may belong to a recovery, or to another id. */
export const minIdsOfStep = 2;
const maxModulus = 10;

const mean = (values: readonly number[]): number => values.reduce((sum, value) => sum + value, 0) / values.length;

/** The simplest rule that holds for exactly the `chosen` among all `ids`, or undefined if there is none. */
function variantOf(chosen: readonly HealthyId[], ids: readonly HealthyId[]): Variant | undefined {
  const valuesOf = (valueOf: (id: HealthyId) => string) => [...new Set(chosen.map(valueOf))].toSorted();
  // A modulus whose remainders have not all come twice would fit any choice.
  const moduli = Array.from({ length: Math.min(maxModulus, ids.length / 2) }, (_, index) => index + 1).slice(1);
  const rules: readonly Variant[] = [
    { values: valuesOf(({ key }) => key) },
    ...moduli.map((modulus) => ({ modulus, values: valuesOf(({ id }) => String(id % modulus)) })),
  ];
  return rules.find((rule) => ids.filter(({ id, key }) => isOfVariant(rule, id, key)).length === chosen.length);
}

function usualStepsOf(ids: readonly HealthyId[]): readonly UsualStep[] {
  const all = ids.flatMap(({ steps }) => steps.map((taken, position) => ({ ...taken, position })));
  const alike = [...Map.groupBy(all, ({ step }) => keyOfStep(step)).values()];
  const isOfMost = (takers: readonly unknown[]): boolean => takers.length > ids.length / 2;

  // A poll may meet an id once, several times or never, and a number in an answer or in a pushed message may only look like a key.
  const isOwn = ({ step, hasRequest }: TakenStep): boolean => step.nth === 1 && (hasRequest || isWebhook(step));
  const isUsual = (takers: Readonly<typeof all>): boolean =>
    takers.some(isOwn) ? takers.length >= Math.min(minIdsOfStep, ids.length) : isOfMost(takers);
  const meanPosition = (takers: Readonly<typeof all>): number => mean(takers.map(({ position }) => position));

  return alike
    .filter(isUsual)
    .toSorted((first, second) => meanPosition(first) - meanPosition(second))
    .flatMap((takers) =>
      takers.slice(0, 1).map(({ step }) => ({
        step,
        hasRequest: takers.some(({ hasRequest }) => hasRequest),
        hasAnswer: takers.some(({ hasAnswer }) => hasAnswer),
        errorCount: Math.max(...takers.map(({ errorCount }) => errorCount)),
        persists: takers.some(({ persists }) => persists),
        afterMs: Math.max(...takers.map(({ afterMs }) => afterMs)),
        share: takers.length / ids.length,
      })),
    );
}

const takes = ({ steps }: HealthyId, wanted: WayStep): boolean => steps.some(({ step }) => isSameStep(step, wanted));

/** The ways of these ids, with the most frequent first. */
export function waysOf(ids: readonly HealthyId[]): readonly UsualWay[] {
  const takersOf = (step: WayStep): readonly HealthyId[] => ids.filter((id) => takes(id, step));
  const forks = usualStepsOf(ids).filter(
    ({ step, share }) => share < 1 && variantOf(takersOf(step), ids) !== undefined,
  );
  const groups = [...Map.groupBy(ids, (id) => forks.map(({ step }) => takes(id, step)).join()).values()];

  return groups
    .toSorted((first, second) => second.length - first.length)
    .map((group) => ({
      steps: usualStepsOf(group),
      variant: groups.length > 1 ? variantOf(group, ids) : undefined,
      ids: group.map(({ id }) => id),
    }));
}

/** An id that has taken one of these steps has got through the application. Its later steps only tidy up. */
export function goalsOf({ steps }: UsualWay): readonly UsualStep[] {
  // A call with a webhook is only half of the way.
  const rest = steps.slice(steps.findLastIndex(({ step }) => isWebhook(step)) + 1);
  const calls = rest.filter(({ step, persists }) => isCall(step) && persists);
  const certain = steps.filter(({ share }) => share === 1);
  const lastCall = calls.findLast(({ share }) => share === 1);
  if (calls.length > 0) return lastCall === undefined ? calls : [lastCall];

  const last = certain.findLast(({ persists }) => persists) ?? certain.at(-1);
  return last === undefined ? steps : [last];
}

/** The longest time that a healthy id has needed for its way. */
export const durationMsOf = ({ steps }: UsualWay): number => Math.max(0, ...steps.map(({ afterMs }) => afterMs));

/** The steps of one caller, in their order. */
export const stepsOfCaller = <Taken extends TakenStep>(steps: readonly Taken[], caller: string): readonly Taken[] =>
  steps.filter(({ step }) => step.caller === caller);
