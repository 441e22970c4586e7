// Some faults choose among hundreds of places, such as the kinds of an application's requests or the functions of a
// program. A repeat would seldom meet the same place by chance. So each such fault in a trial that fits the violation
// prefers the places that the violation's window suspects.
import type { Violation } from "../../../checker/index.js";
import { maxNamedRequests } from "../../../nemesis/index.js";
import type { InjectedFault } from "../injected-faults.js";

export function aimedAtSuspects(injected: InjectedFault, window: Violation["window"]): InjectedFault {
  const { fault } = injected;
  const { trials, requests, requestOfSite, functions } = window ?? {};
  const fitsWindow = trials?.some(({ trial }) => trial === fault.trial) ?? true;
  if (!fitsWindow) return injected;

  if ("of" in fault && fault.of === "services") {
    // An id is also lost at a request that was never sent, because an earlier break had closed its connection.
    const suspected = [...new Set([requests ?? fault.requests ?? [], requestOfSite ?? []].flat())];
    if (suspected.length > 0) return { ...injected, fault: { ...fault, requests: suspected.slice(-maxNamedRequests) } };
  }

  // A fault that names its functions keeps them, because it may hold no others.
  if (functions !== undefined && fault.kind === "hold-threads" && "hold_ms" in fault)
    return { ...injected, fault: { functions, ...fault } };
  return injected;
}
