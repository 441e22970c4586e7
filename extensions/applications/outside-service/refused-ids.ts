// The outside service refuses the calls of one id, and carries out all others.
//
//   refuse-id            Its calls get 503 for a while, as when one recipient's server is down. The id still owes its effect.
//   refuse-id-for-good   Its calls get 422, as for an address that does not exist. The id is excused, but those behind it must go on.
//
// Providers differ in what they make of a batch with one bad item. So only a call that names the id alone is refused for good, and
// only on one route, which leaves the application free to undo its earlier steps or to report the failure.
import type { IdTrouble } from "../effects/events.js";
import type { ReadCall } from "./ledger.js";

/** A refusal for a while outlasts the retries that most libraries make by default. */
export const refusalOfIdMs = 12_000;

export interface IdRefusal {
  readonly trouble: IdTrouble;
  /** Until the first refused call, null stands for any id. */
  id: number | null;
  /** The route of the first refused call. */
  route: string | null;
  disturbedCount: number;
}

/** Whether the refusal hits a call that has not been carried out before. The first one that it hits decides its id and its route. */
export function refuses(refusal: IdRefusal, { route, record: { ids } }: ReadCall): boolean {
  const id = refusal.id ?? ids[0];
  if (id === undefined || !ids.includes(id) || !route.hasEffects) return false;
  if (refusal.trouble === "refuse-id-for-good" && (ids.length > 1 || route.name !== (refusal.route ?? route.name)))
    return false;

  refusal.id = id;
  refusal.route ??= route.name;
  refusal.disturbedCount += 1;
  return true;
}
