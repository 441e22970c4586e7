// Groups the failed cells by their cause. A flaw fails many cells, and two flaws may have the same symptom.
//
// A lost id has one of two causes. Either its caller has left a state from which nothing recovers, and then a kill at that
// place loses it too. Such kills in a row form a *crash window*, and it explains the other failures inside it. Or the caller has
// mishandled a failure, and one handler covers neighbouring steps:
//
//   worker      SELECT order    UPDATE state    POST /mails    UPDATE state
//   errors          lost             ok             lost            ok
//   kills                            ok        |--- lost ---|       ok
//               one find                         another one
//
// If an id is lost only when it fails again after a rescue, such as a sweep, the cause is that the rescue comes only once.
//
// A webhook that the application drops if it comes too early is one cause too. Each hit that delays the caller after its call lets the
// webhook overtake it.
//
// A repeated effect has one cause wherever the repeat was provoked, which is that its route does not recognise a repeat.
// The exception is an id that the application has stored twice.
import { isPlainInsert } from "../../requests/protocols/sql.js";
import {
  actsAtAnswer,
  isCall,
  isKill,
  isOfWebhook,
  isSameStep,
  keyOfCell,
  nameOfStep,
  outsideServer,
  type Hit,
  type WayStep,
} from "../cell.js";
import { kindOfWebhook } from "../../webhooks/kind.js";
import { keyOfSymptom, type Attempt, type JudgedCell } from "./attempts.js";
import { stepsOfCaller, type TakenStep, type UsualStep, type UsualWay } from "./ways.js";

/** A failed cell, with what the rules ask about it. */
interface Failure {
  readonly result: JudgedCell;
  readonly attempt: Attempt;
  readonly first: Hit;
  readonly last: Hit;
}

export const isLoss = ({ symptom }: Pick<Attempt, "symptom">): boolean =>
  symptom?.class === "lost effect" || symptom?.class === "overdue effect";

const isPlain = ({ cell }: JudgedCell): boolean => cell.hits.length === 1 && cell.under_load !== true;

/**
 * The step that has found an id again after its first failure, as a sweeper does, and that has not come back after the last. Undefined
 * if the caller has done anything new after that failure, because it has then given the id up by itself.
 */
export function spentRescueOf(
  { cell: { hits }, after, afterSecond }: Attempt,
  ways: readonly UsualWay[],
): WayStep | undefined {
  const [first, second] = hits;
  const namesOf = (steps: readonly TakenStep[]): readonly string[] => steps.map(({ step }) => nameOfStep(step));
  if (first === undefined || (second === undefined && first.how !== "refused-long")) return undefined;

  const lastFailure = second === undefined ? namesOf(after).lastIndexOf(nameOfStep(first.step)) + 1 : after.length;
  const recovery = after.slice(0, lastFailure);
  const ending = namesOf([...after.slice(lastFailure), ...afterSecond].filter(({ persists }) => persists));
  const usual = ways.flatMap(({ steps }) => namesOf(steps));

  const rescue = recovery.find(({ step, hasRequest }) => !hasRequest && !usual.includes(nameOfStep(step)))?.step;
  const isPassive = ending.every((name) => namesOf(recovery).includes(name) || usual.includes(name));
  return rescue !== undefined && isPassive && !ending.includes(nameOfStep(rescue)) ? rescue : undefined;
}

class Rules {
  constructor(
    private readonly results: readonly JudgedCell[],
    private readonly ways: readonly UsualWay[],
  ) {}

  haveOneCause(first: Failure, second: Failure): boolean {
    const [symptom, other] = [first, second].map(({ attempt }) => attempt.symptom);
    if (symptom?.class !== other?.class || first.attempt.hasBlocked !== second.attempt.hasBlocked) return false;

    const hasSameCaller = first.last.step.caller === second.last.step.caller;
    if (!isLoss(first.attempt)) {
      const isStoredTwice = this.#isStoredTwice(first);
      return isStoredTwice === this.#isStoredTwice(second) && (isStoredTwice || symptom?.route === other?.route);
    }
    // Nothing tells where the other ids were when a hit struck them, so any loss at that caller may be theirs.
    if (symptom?.of_later_ids === true || other?.of_later_ids === true) return hasSameCaller;

    const overtaken = [first, second].filter((failure) => this.#isOvertakenByWebhook(failure));
    if (overtaken.length > 0) return overtaken.length === 2;
    if (isOfWebhook(first.last.how) || isOfWebhook(second.last.how)) return first.last.how === second.last.how;

    const [rescue, otherRescue] = [first, second].map(({ attempt }) => spentRescueOf(attempt, this.ways));
    if (rescue !== undefined && otherRescue !== undefined) return nameOfStep(rescue) === nameOfStep(otherRescue);

    const windows = [first, second].map((failure) => this.#killsAround(failure));
    const [kills = [], otherKills = []] = windows;
    if (kills.length > 0 && otherKills.length > 0)
      return kills.some((kill) => otherKills.some((otherKill) => this.#areInOneWindow(kill, otherKill)));
    return kills.length === 0 && otherKills.length === 0 && hasSameCaller && this.#haveOneHandler(first, second);
  }

  /** Whether an early webhook loses an id alike, and the failure's last hit is that or lies between the call and its webhook. */
  #isOvertakenByWebhook({ result: { way }, last, attempt }: Failure): boolean {
    const steps = this.ways[way]?.steps.map(({ step }) => step) ?? [];
    const position = steps.findIndex((step) => isSameStep(step, last.step));
    const liesBefore = (webhook: WayStep): boolean => {
      const call = steps.findIndex((step) => isCall(step) && kindOfWebhook(step.kind) === webhook.kind);
      const isAfterCall = position > call || (position === call && actsAtAnswer(last.how));
      return call >= 0 && isAfterCall && position < steps.findIndex((step) => isSameStep(step, webhook));
    };

    const early = this.results
      .filter(({ outcome, failures }) => outcome === "failed" && failures[0]?.symptom?.route === attempt.symptom?.route)
      .filter(({ failures }) => failures.some(isLoss))
      .flatMap(({ cell }) => cell.hits.filter(({ how }) => how === "webhook-early"));
    return last.how === "webhook-early" || early.some(({ step }) => liesBefore(step));
  }

  /** Whether the application has taken one id for two pieces of work. No idempotency key of a call can make up for that. */
  #isStoredTwice({ attempt: { submitCount, before, after }, first, result }: Failure): boolean {
    const [intake] = this.ways[result.way]?.steps ?? [];
    if (first.step.caller !== intake?.step.caller || before.some(({ step }) => step.server === outsideServer))
      return false;

    const inserts = before.filter(({ step }) => isPlainInsert(step.kind)).map(({ step }) => nameOfStep(step));
    return submitCount > 1 || after.some(({ step }) => inserts.includes(nameOfStep(step)));
  }

  #stepsOf(way: number, { step }: Hit): readonly UsualStep[] {
    return stepsOfCaller(this.ways[way]?.steps ?? [], step.caller);
  }

  /** How many of its caller's steps have persisted something when the hit lands. -1 if the way lacks its step. */
  #stateAt(way: number, hit: Hit): number {
    const steps = this.#stepsOf(way, hit);
    const position = steps.findIndex(({ step }) => isSameStep(step, hit.step));
    if (position < 0) return -1;
    return steps.slice(0, actsAtAnswer(hit.how) ? position + 1 : position).filter(({ persists }) => persists).length;
  }

  /** The single hits at the caller of this one that had an outcome, also on other ways, as far as this way has their steps. */
  #hitsBeside(way: number, hit: Hit) {
    return this.results
      .filter((result) => isPlain(result) && result.outcome !== "not-tested" && result.way <= way)
      .flatMap((result) => result.cell.hits.map((other) => ({ ...other, result })))
      .filter((other) => other.step.caller === hit.step.caller && this.#stateAt(way, other) >= 0);
  }

  /** The failed kills that leave the same state as the failure's first hit. Empty if no crash window explains the failure. */
  #killsAround({ result, first, last, attempt }: Failure): readonly (Hit & { readonly way: number })[] {
    const { way } = result;
    if (isKill(first.how) && result.cell.hits.length === 1) return [{ ...first, way }];

    const beside = this.#hitsBeside(way, first);
    // A caller that recovers from some refusals of a call has a way out of its window, and has only failed to take it.
    const isRefusedCall = ({ step, how }: Hit): boolean =>
      isCall(step) && !isKill(how) && !actsAtAnswer(how) && how !== "refused-for-good";
    const survivesOthers = beside.some(
      (other) => isRefusedCall(other) && isSameStep(other.step, last.step) && other.result.outcome === "passed",
    );
    if (isRefusedCall(last) && survivesOthers) return [];

    const hasFailedAlike = ({ outcome, failures: [failure] }: JudgedCell): boolean =>
      outcome === "failed" && keyOfSymptom(failure?.symptom) === keyOfSymptom(attempt.symptom);
    return beside
      .filter((other) => isKill(other.how) && hasFailedAlike(other.result))
      .filter((kill) => this.#stateAt(way, kill) === this.#stateAt(way, first))
      .map(({ step, how }) => ({ step, how, way }));
  }

  #areInOneWindow(kill: Hit & { readonly way: number }, other: Hit & { readonly way: number }): boolean {
    if (kill.step.caller !== other.step.caller) return false;

    return [kill.way, other.way].some((way) => {
      const states = [kill, other].map((hit) => this.#stateAt(way, hit));
      const isBetween = (state: number): boolean => state > Math.min(...states) && state < Math.max(...states);
      const survived = this.#hitsBeside(way, kill).filter((hit) => isKill(hit.how) && hit.result.outcome === "passed");
      return !states.includes(-1) && !survived.some((hit) => isBetween(this.#stateAt(way, hit)));
    });
  }

  /** Failures at neighbouring steps have met one handler if those steps go to one server, or if the same has followed on both. */
  #haveOneHandler(first: Failure, second: Failure): boolean {
    if (nameOfStep(first.last.step) === nameOfStep(second.last.step)) return true;
    if (first.first !== first.last || second.first !== second.last) return this.#haveOneRecovery(first, second);

    const reactionOf = ({ attempt: { after } }: Failure): string =>
      [...new Set(after.filter(({ persists }) => persists).map(({ step }) => nameOfStep(step)))].join();
    const areAlike = first.last.step.server === second.last.step.server || reactionOf(first) === reactionOf(second);
    return areAlike && [first, second].some(({ result }) => this.#areNeighbours(result.way, first.last, second.last));
  }

  /** Two second hits have broken one recovery if each one's step has come after the other's first hit. */
  #haveOneRecovery(first: Failure, second: Failure): boolean {
    const leadsTo = ({ result: { cell } }: Failure, { last }: Failure): boolean => {
      const alone = this.results.find(
        (result) => keyOfCell(result.cell) === keyOfCell({ ...cell, hits: cell.hits.slice(0, 1) }),
      );
      const steps = alone?.attempts.flatMap(({ after }) => after) ?? [];
      return cell.hits.length > 1 && steps.some(({ step }) => nameOfStep(step) === nameOfStep(last.step));
    };
    const isRetry = ({ first: hit, last }: Failure): boolean => nameOfStep(hit.step) === nameOfStep(last.step);

    if (isRetry(first) && isRetry(second)) return this.#areNeighbours(first.result.way, first.first, second.first);
    return !isRetry(first) && !isRetry(second) && (leadsTo(first, second) || leadsTo(second, first));
  }

  /** Whether the caller has no step between the two whose loss it survives. One handler of both would cover that too. */
  #areNeighbours(way: number, hit: Hit, other: Hit): boolean {
    const steps = this.#stepsOf(way, hit);
    const positions = [hit, other].map((wanted) => steps.findIndex(({ step }) => isSameStep(step, wanted.step)));
    if (positions.includes(-1)) return false;

    const isSurvivedAt = ({ step }: UsualStep): boolean =>
      this.#hitsBeside(way, hit).some(
        (beside) =>
          beside.how === "request-lost" && isSameStep(beside.step, step) && beside.result.outcome === "passed",
      );
    return !steps.slice(Math.min(...positions) + 1, Math.max(...positions)).some(isSurvivedAt);
  }
}

function failureOf(result: JudgedCell): readonly Failure[] {
  const attempt = result.failures.find(({ isStruck }) => !isStruck) ?? result.failures[0];
  const [first] = result.cell.hits;
  const last = result.cell.hits.at(-1);
  return result.outcome === "failed" && attempt && first && last ? [{ result, attempt, first, last }] : [];
}

/** The failed cells, in groups with one cause each. */
export function groupFailures(
  results: readonly JudgedCell[],
  ways: readonly UsualWay[],
): readonly (readonly JudgedCell[])[] {
  const rules = new Rules(results, ways);
  const isClear = ({ result, attempt }: Failure): boolean => isPlain(result) && attempt.symptom?.of_later_ids !== true;
  const { clear = [], other = [] } = Object.groupBy(results.flatMap(failureOf), (failure) =>
    isClear(failure) ? "clear" : "other",
  );

  let groups: readonly (readonly Failure[])[] = [];
  for (const failure of [...clear, ...other]) {
    const related = groups.filter((group) => group.some((member) => rules.haveOneCause(member, failure)));
    // A failure with two hits or with other ids involved may fit two causes, and is no reason to take them for one.
    const joined = isClear(failure) ? related : related.slice(0, 1);
    const merged = [...joined.flat(), failure];
    groups =
      joined.length === 0
        ? [...groups, merged]
        : groups.flatMap((group) => (group === joined[0] ? [merged] : joined.includes(group) ? [] : [group]));
  }
  return groups.map((group) => group.map(({ result }) => result));
}
