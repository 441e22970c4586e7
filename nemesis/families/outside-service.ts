// The family that disturbs the outside service, which Minos plays for an application (docs/applications.md).
import { serviceTroubles } from "../../history/index.js";
import { partsOf } from "../../workloads/index.js";
import type { Sequence } from "../trial.js";
import { logUniform } from "./common/distributions.js";
import { inTurn, single, type TrialContext } from "./common/family.js";

/** The range of a fault's length. Short faults meet the first retries of a caller, and long ones its time-outs. */
const lengthsMs = { min: 300, max: 3_000 };
/** A call is held for this many leases, so that another worker has the time to take its work over. */
const heldLeases = 1.5;

/** Loses answers, refuses calls and holds calls in turn. */
export function troubleOfOutsideService(context: TrialContext): readonly Sequence[] {
  const { limits, random } = context;
  const how = inTurn(serviceTroubles, context);
  // A rule of the user may have a function `submit` too, whose application never calls the service.
  const submitsIds =
    limits.workload !== undefined && partsOf(limits.workload).some(({ awaitsEffects }) => awaitsEffects);
  if (how === undefined || !submitsIds) return [];

  const drawnMs = logUniform(random, lengthsMs.min, lengthsMs.max);
  const heldMs = Math.max(lengthsMs.max, heldLeases * (limits.system.timing.leaseMs ?? 0));
  const forMs = Math.ceil(Math.min(limits.timeLimitMs, how === "hold" ? heldMs : drawnMs));
  return [single({ kind: "outside-service", for_ms: forMs, target: { by: "all" }, how })];
}
