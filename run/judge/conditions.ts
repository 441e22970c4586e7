// Notes with each violation what the faults had done by then. These are its *conditions*.
//
// Two bugs can show as the same violation, and the faults that they need tell them apart. One run cannot say which of its
// faults were needed, so the conditions list them all, in words that are equal for equal faults of different runs:
//
//   trials    | 1: partition | 2: kill at a crash point | 3: pause |
//   window             [--------------------]✗        trial 2 fits best
//
//   within    crash-point, kill, fault at sync wal/#.wal
//   before    the same, and partition
//
// Repeats of a shrunk plan then show which conditions a bug has every time (cause.ts).
import { failuresOf, type Conditions, type FaultSpan, type Verdict, type Violation } from "../../checker/index.js";
import type { History } from "../../history/index.js";
import { damagesDisks } from "../../nemesis/index.js";
import { biteAtKindOfRequest, biteAtPoint, errorAtPoint, hitPointsIn, type HitPoint } from "./bites.js";

/** A power cut also kills its node, and shrinking may find that this kill is all that a bug needs. */
const namesOfKind = (kind: string): readonly string[] => (kind === "power-cut" ? [kind, "kill"] : [kind]);

/** A bug that ignores the error of a call is another one than a bug that cannot stand a crash at that call. */
const namesOfHit = ({ point, isError }: HitPoint): readonly string[] =>
  isError ? [biteAtPoint(point), errorAtPoint(point)] : [biteAtPoint(point)];

type CountedFault = Pick<FaultSpan, "kind" | "fault" | "trial" | "requested">;

/** A power cut is not confirmed if its node has ended just before, but it still takes what that node has not synced. */
function unconfirmedWithDamageIn({ others }: History): readonly CountedFault[] {
  return others.flatMap((event) => {
    if (event.type !== "fault" || event.stage !== "unconfirmed") return [];

    const { kind, fault, spec, time, evidence } = event;
    const hasChangedFile = Object.values(evidence.nodes ?? {}).some(({ files = [] }) => files.length > 0);
    const { trial } = spec;
    return hasChangedFile ? { kind, fault, requested: time, ...(trial !== undefined && { trial }) } : [];
  });
}

/** Adds the conditions to the window of each violation, and of each that is only suspected. `faults` are those of `effectiveFaults`. */
export function withConditions(verdict: Verdict, history: History, faults: readonly FaultSpan[]): Verdict {
  if (failuresOf(verdict).length === 0) return verdict;

  // A fault that damages a disk also stops its node, but a loss after it must not pass for one that a mere kill causes.
  const damaging = new Set(faults.filter(({ kind }) => damagesDisks(kind)).map(({ fault }) => fault));
  const confirmed = faults.filter(({ kind, fault }) => damagesDisks(kind) || !damaging.has(fault));
  const counted = [...confirmed, ...unconfirmedWithDamageIn(history)];

  const points = hitPointsIn(history);
  const namesOf = (some: readonly CountedFault[]): readonly string[] =>
    some.flatMap(({ kind, fault }) => [
      ...namesOfKind(kind),
      ...points.filter((hit) => hit.fault === fault).flatMap(namesOfHit),
    ]);

  function conditioned(violation: Violation): Violation {
    const { window } = violation;
    if (window === undefined) return violation;

    const begun = counted.filter(({ requested }) => requested !== null && requested <= window.toNs);
    const fitting = begun.filter(({ trial }) => violation.trial === undefined || trial === violation.trial.trial);
    // A fault breaks dozens of requests, so only those count that have carried the violation's id.
    const requests = (window.requests ?? []).map(biteAtKindOfRequest);

    const conditions: Conditions = {
      within: [...new Set([...namesOf(fitting), ...requests])],
      before: [...new Set(namesOf(begun))],
    };

    const { trials = [] } = window;
    const ofTrials = begun.filter((fault) => trials.some(({ trial }) => trial === fault.trial));
    const wider = trials.length > 1 && { conditionsOfTrials: [...new Set(namesOf(ofTrials))] };
    return { ...violation, window: { ...window, conditions, ...wider } };
  }

  const unknown = verdict.unknown.map((reason) =>
    reason.suspected === undefined ? reason : { ...reason, suspected: conditioned(reason.suspected) },
  );
  return { ...verdict, violations: verdict.violations.map(conditioned), unknown };
}
