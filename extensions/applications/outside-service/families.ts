// The families that disturb the outside service, which Minos plays for an application (docs/applications.md#the-outside-service).
import { longOutageMs } from "../../../history/index.js";
import { partsOf } from "../../../workloads/index.js";
import { inTurn, logUniform, single, type Sequence, type Step, type TrialContext } from "../../../nemesis/index.js";
import { generalTroubles, type ServiceTrouble } from "../effects/events.js";
import { refusalOfIdMs } from "./refused-ids.js";

/** The range of a fault's length. Short faults meet the first retries of a caller, and long ones its time-outs. */
const lengthsMs = { min: 300, max: 3_000 };
/** A call is held for this many leases, so that another worker has the time to take its work over. */
const heldLeases = 1.5;
/** The first error of an unexpected sort shows whether a caller knows it, so these faults last no longer than this. */
const maxErrorsMs = 600;
/** The ids of this time come behind one that is refused for good. */
const behindRefusedIdMs = 1_500;
/** A long outage takes this share of its run, so a longer run tests a longer series of retries. */
const outage = { shareOfRun: 0.2, maxMs: 300_000 };

export function faultOfOutsideService(
  how: ServiceTrouble | undefined,
  lengthMs: number,
  { limits }: TrialContext,
): readonly Sequence[] {
  // A rule of the user may have a function `submit` too, whose application never calls the service.
  const expectsCalls =
    limits.workload !== undefined &&
    partsOf(limits.workload).some(({ awaitsEffects, awaitsTicks }) => awaitsEffects ?? awaitsTicks);
  if (how === undefined || !expectsCalls) return [];

  const forMs = Math.ceil(Math.min(limits.timeLimitMs, lengthMs));
  return [single({ kind: "outside-service", for_ms: forMs, target: { by: "all" }, how })];
}

/** Disturbs the calls in each way in turn. */
export function troubleOfOutsideService(context: TrialContext): readonly Sequence[] {
  const { limits, random } = context;
  const how = inTurn(generalTroubles, context);

  const maxMs = how === "throttle" || how === "fail-after" ? maxErrorsMs : lengthsMs.max;
  const drawnMs = logUniform(random, lengthsMs.min, maxMs);
  const heldMs = Math.max(lengthsMs.max, heldLeases * (limits.system.timing.leaseMs ?? 0));
  return faultOfOutsideService(how, how === "hold" ? heldMs : drawnMs, context);
}

/** Refuses all calls for so long that an application with only a short series of retries gives its work up. */
export function outageOfOutsideService(context: TrialContext): readonly Sequence[] {
  const shareMs = Math.min(outage.maxMs, outage.shareOfRun * context.limits.timeLimitMs);
  return faultOfOutsideService(inTurn(["refuse", "throttle"], context), Math.max(longOutageMs, shareMs), context);
}

/** Refuses one id for good, while a few more are submitted behind it. Every second trial first refuses one for a while. */
export function refusalOfId(context: TrialContext): readonly Sequence[] {
  const { workload, workloadOptions } = context.limits;
  if (workload?.awaitsEffects !== true) return [];

  const forAWhile = faultOfOutsideService("refuse-id", refusalOfIdMs, context);
  // An application that keeps an order may rightly wait for an id, and so may all keys that share its queue.
  if (workloadOptions?.["ordered"] === true) return forAWhile;

  const forGood = faultOfOutsideService("refuse-id-for-good", behindRefusedIdMs, context);
  return context.turn % 2 === 0 ? forGood : [...forAWhile, ...forGood];
}

/** Some statements, such as a rollback, come only after a failed call. So half of the trials that break them have such calls. */
export function failingCalls(context: TrialContext): readonly Step[] {
  if (context.random.chance(0.5)) return [];
  return faultOfOutsideService("lose-answer", lengthsMs.min, context).flatMap(({ steps }) => steps);
}
