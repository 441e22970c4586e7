// The native form of the workload `mutex`: locks on a system's own leases. A holder acquires a lease, writes under its
// fencing token, and releases the lease. Now and then a holder "stalls": it does not release, so its lease must expire.
// The next holder then sends the requests that the stalled one would send on waking up:
//
//   holder of token 4:  acquire, write(4), stalls
//   holder of token 5:                       acquire, write(5), write(4), release(4), release(5)
//
// The system must refuse the late write, and the late release must not free the new lease.
import { objectModels } from "../../checkers/index.js";
import type { Effect } from "../../../../checker/index.js";
import type { ClientRequest } from "../../../../cluster/index.js";
import { fieldOf, type Operation, type ReadonlyList } from "../../../../history/index.js";
import { nearest, precedes, unlessAnswer, wholeNumber, type Task } from "../../../../workloads/index.js";
import { nativeForm } from "./native-workload.js";

const isAcquire = ({ function: name, outcome }: Operation): boolean => name === "lease-acquire" && outcome === "ok";
const isGrant = (operation: Operation): boolean => isAcquire(operation) && operation.output !== null;

/** A server's clock may run a little faster than that of Minos, so only this share of a lease is certain. */
const certainShareOfLease = 0.9;

/** Whether `acquire` returned while the lease that `release` gave up could not yet have expired by itself. */
function isWithinLease(
  acquire: Operation | undefined,
  release: Operation,
  operations: ReadonlyList<Operation>,
  clockRate = 1,
): boolean {
  const grant = nearest(release, operations, -1, isGrant);
  if (acquire === undefined || grant?.output !== release.input) return false;

  const certainNs = (certainShareOfLease * Number(fieldOf(grant.input, "ttl_ms")) * 1e6) / clockRate;
  return (acquire.returnNs ?? Infinity) < grant.callNs + certainNs;
}

/**
 * The effect (effects.ts) of a release. Its answer has no content, so the effect only shows when the lock is granted
 * again before the old lease would have expired.
 */
const frees: Effect = {
  did: "freed a lock before its lease expired",
  isIn: (release, operations, clockRate) =>
    isWithinLease(nearest(release, operations, 1, isGrant), release, operations, clockRate),
  wasDue(release, operations, clockRate) {
    const next = nearest(release, operations, 1, (later) => isAcquire(later) && precedes(release, later));
    return isWithinLease(next, release, operations, clockRate);
  },
  enoughCalls: 3,
};

/** A lease that is kept alive by renewals is renewed for this many times its time to live (`ttl_ms`). */
const renewedLifetimeInTtls = 3;
/**
 * Such a lease is renewed this often within its time to live, whatever the rate of the load. That is enough even if the
 * nodes' clock runs four times as fast, and some renewals are lost.
 */
const renewalsPerTtl = 16;

export const nativeMutex = nativeForm({
  name: "mutex",
  description:
    "A client takes one of the system's own locks on a lease, writes under its fencing token, and releases the " +
    "lock. [The model](models.md#leases) lists what the system must guarantee.\n\n" +
    "Some holders stall on purpose until their lease has expired. Their write and their release then arrive " +
    "while the next client holds the lock. If the client has the function `lease-renew`, half of these holders " +
    "first keep their lease alive for three times its length.",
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
  probe: { function: "lease-acquire", input: (numberOption) => ({ ttl_ms: numberOption("ttl_ms") }) },
  options: [
    wholeNumber("ttl_ms", 2000, [100, 3_600_000], "how long a lease lasts"),
    wholeNumber("stall_every", 20, [2, 1_000_000], "one in this many holders stalls until its lease has expired"),
  ],
  writer({ numberOption, options, random }) {
    /** By lock: the token of its last holder, if that one has stalled. */
    const stalledTokens = new Map<string, number>();
    /**
     * By lock: the lease of a stalled holder that is kept alive by renewals until `untilMs`. Any thread may renew it,
     * just as a real holder turns to another node if its own does not answer.
     */
    const renewedLeases = new Map<string, { readonly token: number; readonly untilMs: number; dueMs: number }>();
    const canRenew = options.functions?.includes("lease-renew") === true;
    let holderCount = 0;
    let lastGrantMs = 0;

    /** The requests that follow the grant of a lease. */
    const stepsOfHolder = (key: string, token: number, nowMs: number): ClientRequest[] => {
      const write = (input: number): ClientRequest => ({ function: "fenced-write", key, input });
      const release = (input: number): ClientRequest => ({ function: "lease-release", key, input });

      const staleToken = stalledTokens.get(key);
      // A slow load has few holders, so one of them always renews its lease. Otherwise most faults would meet no renewal.
      const isLoadSlow = staleToken === undefined && nowMs - lastGrantMs > numberOption("ttl_ms") / 10;
      const isRenewalOverdue = canRenew && isLoadSlow && options.keys > 1 && renewedLeases.size === 0;
      lastGrantMs = nowMs;

      const stalls = isRenewalOverdue || holderCount % numberOption("stall_every") === 0;
      holderCount += 1;
      if (stalls) stalledTokens.set(key, token);
      else stalledTokens.delete(key);
      if (stalls && canRenew && (isRenewalOverdue || random.chance(0.5))) {
        renewedLeases.set(key, {
          token,
          untilMs: nowMs + renewedLifetimeInTtls * numberOption("ttl_ms"),
          dueMs: nowMs,
        });
      }

      const steps = [write(token)];
      if (staleToken !== undefined) steps.push(write(staleToken), release(staleToken));
      if (!stalls) steps.push(release(token));
      return steps;
    };

    /** The next renewal that is due. It does not wait for the one before it, which may hang at a node that has stalled. */
    const due = (nowMs: number): Task | null => {
      const [key, lease] = [...renewedLeases].find(([, { dueMs }]) => dueMs <= nowMs) ?? [];
      if (key === undefined || lease === undefined) return null;

      lease.dueMs = nowMs + numberOption("ttl_ms") / renewalsPerTtl;
      if (nowMs >= lease.untilMs) renewedLeases.delete(key);
      return {
        first: { function: "lease-renew", key, input: { token: lease.token, ttl_ms: numberOption("ttl_ms") } },
        after({ output }) {
          if (output === false && renewedLeases.get(key) === lease) renewedLeases.delete(key);
          return null;
        },
      };
    };

    const holderOf = (key: string): Task => {
      /** The requests that this holder has yet to send. Undefined until the acquire is answered. */
      let steps: ClientRequest[] | undefined;
      return {
        first: { function: "lease-acquire", key, input: { ttl_ms: numberOption("ttl_ms") } },
        after({ outcome, output }, _, nowMs) {
          // The first answer is the one to the acquire. If it grants a token, the holder's remaining steps are planned.
          steps ??= outcome === "ok" && typeof output === "number" ? stepsOfHolder(key, output, nowMs) : [];
          return steps.shift() ?? null;
        },
      };
    };
    return Object.assign(holderOf, { due });
  },
});
