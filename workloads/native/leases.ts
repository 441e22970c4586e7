// Locks on a system's own leases. Some holders stall, and act again after the next holder has written.
import { objectModels, type Effect } from "../../checker/index.js";
import type { ClientRequest } from "../../cluster/index.js";
import { fieldOf, type Operation, type Sequence } from "../../history/index.js";
import { nearest, precedes, unlessAnswer } from "../effects.js";
import { wholeNumber } from "../options.js";
import { nativeForm } from "./native-workload.js";

const isAcquire = ({ function: name, outcome }: Operation): boolean => name === "lease-acquire" && outcome === "ok";
const isGrant = (one: Operation): boolean => isAcquire(one) && one.output !== null;

/** Whether an acquire was answered while the lease that the release gave up could not yet have expired. */
function isWithinLease(acquire: Operation | undefined, release: Operation, all: Sequence<Operation>): boolean {
  const grant = nearest(release, all, -1, isGrant);
  if (acquire === undefined || grant?.output !== release.input) return false;
  // A server's clock may run a little faster than that of Minos.
  return (acquire.returnNs ?? Infinity) < grant.callNs + 0.9 * Number(fieldOf(grant.input, "ttl_ms")) * 1e6;
}

/** A release answers nothing, so only the next grant shows its effect. */
const frees: Effect = {
  did: "freed a lock before its lease expired",
  isIn: (release, all) => isWithinLease(nearest(release, all, 1, isGrant), release, all),
  wasDue(release, all) {
    const next = nearest(release, all, 1, (one) => isAcquire(one) && precedes(release, one));
    return isWithinLease(next, release, all);
  },
  enoughCalls: 3,
};

/** A lease that is kept alive lasts this many times its length. */
const keptLengths = 3;

export const nativeMutex = nativeForm({
  name: "mutex",
  description:
    "A client takes a lock on a lease, writes under its fencing token, and releases it. Some holders stall until their lease has expired. Their write and their release then arrive while the next client holds the lock. If the client has `lease-renew`, half of these leases are first kept alive for three times their length. [The model](models.md#leases) lists the guarantees.",
  checker: objectModels.lease.checker,
  notTested: {
    "lost-writes":
      "Nothing reads what was written under a lease, so the workload mutex sees a loss only if a token is given out or accepted again.",
  },
  functions: {
    "lease-acquire": { effect: unlessAnswer(null, "was granted") },
    "fenced-write": { effect: unlessAnswer(false, "was accepted") },
    "lease-release": { effect: frees },
    "lease-renew": { effect: unlessAnswer(false, "extended a lease") },
  },
  optional: ["lease-renew"],
  probe: { function: "lease-acquire", input: (own) => ({ ttl_ms: own("ttl_ms") }) },
  options: [
    wholeNumber("ttl_ms", 2000, [100, 3_600_000], "how long a lease lasts"),
    wholeNumber("stall_every", 20, [2, 1_000_000], "one of this many holders stalls"),
  ],
  writer({ own, options, random }) {
    /** The token of each lock's holder that has stalled. */
    const stalled = new Map<string, number>();
    /** The leases that are kept alive. Any thread renews them, as a holder turns to another node if its own is silent. */
    const kept = new Map<string, { readonly token: number; readonly untilMs: number }>();
    const renews = options.functions?.includes("lease-renew") === true;
    let holders = 0;
    const stepsOfHolder = (key: string, token: number, nowMs: number): ClientRequest[] => {
      const write = (input: number): ClientRequest => ({ function: "fenced-write", key, input });
      const release = (input: number): ClientRequest => ({ function: "lease-release", key, input });
      const old = stalled.get(key);
      const stalls = holders++ % own("stall_every") === 0;
      if (stalls) stalled.set(key, token);
      else stalled.delete(key);
      if (stalls && renews && random.chance(0.5))
        kept.set(key, { token, untilMs: nowMs + keptLengths * own("ttl_ms") });
      return [
        write(token),
        ...(old === undefined ? [] : [write(old), release(old)]),
        ...(stalls ? [] : [release(token)]),
      ];
    };
    return (key) => {
      const lease = kept.get(key);
      if (lease !== undefined && random.chance(0.5))
        return {
          first: { function: "lease-renew", key, input: { token: lease.token, ttl_ms: own("ttl_ms") } },
          after({ output }, _, nowMs) {
            if (kept.get(key) === lease && (output === false || nowMs >= lease.untilMs)) kept.delete(key);
            return null;
          },
        };
      let steps: ClientRequest[] | undefined;
      return {
        first: { function: "lease-acquire", key, input: { ttl_ms: own("ttl_ms") } },
        after({ outcome, output }, _, nowMs) {
          steps ??= outcome === "ok" && typeof output === "number" ? stepsOfHolder(key, output, nowMs) : [];
          return steps.shift() ?? null;
        },
      };
    };
  },
});
