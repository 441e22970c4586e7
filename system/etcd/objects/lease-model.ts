// The model of a client that holds short leases with two keys each. It keeps renewing one lease, and now and then abandons
// it for a new one. Each answer tells which keys a linearizable read has found, and when:
//
//   grant     renewal        renewal (the last)
//     |----------|--------------|------ time to live ------|--- either ---|------------
//     both keys must be there                                               both must be gone
//
// A lease counts from the call of its grant or its renewal, and a read from its answer, so no delay can accuse etcd.
// The end is less certain, because each new leader starts the time to live again, and a stalled one revokes nothing. So
// an abandoned lease ages only while no fault is on, and one leader keeps answering.
import type { DrawContext, ModelOperation, ObjectModel } from "../../../extensions/model-based/index.js";
import { keysOf, leaseClient, type Grant, type Look, type Renewal, type Sighting } from "./lease-client.js";

type Lease = {
  readonly id: string;
  readonly ttlS: number;
  /** The lease cannot expire before this time, on the clock of Minos. */
  readonly safeUntilMs: number;
  /** For how long etcd has been able to let the lease expire. */
  readonly ageMs: number;
};

export type Holder = {
  /** The leases that have not been seen to end. */
  readonly leases: readonly Lease[];
  /** The id of the one that the client renews. */
  readonly held: string | null;
  /** The id of the lease that was last seen to end. It must not come back. */
  readonly ended: string | null;
  /** The Raft term and the time of the last answer to a renewal. */
  readonly term: number;
  readonly answeredMs: number;
};

/** The members' clocks may run a little faster than that of Minos. */
const certainShareOfTtl = 0.9;
/** A new leader adds an election timeout of 1 s to each lease, and etcd repeats a lost revocation only after 7 s. */
const maxOverdueMs = 10_000;
/** Nobody knows what etcd has done between two answers, so a longer gap counts only as this much. */
const maxCountedGapMs = 1_000;
/** Faster renewals would cost processor time, and show nothing more. */
const minGapMs = 100;
const maxLeases = 3;

function lookAt({ leases, ended }: Holder): Look {
  const ids = leases.map(({ id }) => id);
  return { ids: ended === null ? ids : [...ids, ended] };
}

/** The leases that the answer must show. Where either is right, one key of a lease decides for both. */
function survivors(leases: readonly Lease[], { keys, answeredMs }: Sighting): readonly Lease[] {
  return leases.filter(({ id, ttlS, safeUntilMs, ageMs }) => {
    if (answeredMs < safeUntilMs) return true;
    return ageMs <= 1_000 * ttlS + maxOverdueMs && keysOf(id).some((key) => keys.includes(key));
  });
}

const keysOfAll = (leases: readonly Lease[]): readonly string[] => leases.flatMap(({ id }) => keysOf(id)).toSorted();

/** etcd grants no less than 2 s. The shorter a lease is, the sooner it runs out in the memory of a stalled leader. */
const drawTtlS = ({ random }: DrawContext<Holder>): number => random.pick([2, 2, 3]);

const isDue = ({ answeredMs }: Holder): boolean => performance.now() - answeredMs >= minGapMs;

/** `speed` is at least the factor by which the members' clocks are faster than that of Minos. */
export function leaseModel(speed: number): ObjectModel<Holder> {
  const safeUntil = (calledMs: number, ttlS: number): number => calledMs + (1_000 * ttlS * certainShareOfTtl) / speed;

  const look: ModelOperation<Holder> = {
    kind: "read",
    // A renewal includes a look, so only probes and audits send this.
    weight: 0,
    draw: ({ state }) => lookAt(state),
    step: ({ leases }, _input, seen: Sighting) => ({ output: { ...seen, keys: keysOfAll(survivors(leases, seen)) } }),
  };

  const grant: ModelOperation<Holder> = {
    kind: "write",
    weight: 0.5,
    draw(choice) {
      const { state } = choice;
      return state.held === null || (isDue(state) && state.leases.length < maxLeases) ? drawTtlS(choice) : undefined;
    },
    // The look that follows must show this lease.
    audit: (choice) => [drawTtlS(choice)],
    step(holder, ttlS: number, seen: Grant | undefined) {
      if (seen === undefined) return {};

      const lease = { id: seen.id, ttlS, safeUntilMs: safeUntil(seen.calledMs, ttlS), ageMs: 0 };
      return { output: { ...seen, ttlS }, state: { ...holder, leases: [...holder.leases, lease], held: lease.id } };
    },
  };

  const renew: ModelOperation<Holder> = {
    kind: "write",
    weight: 10,
    draw: ({ state, isCalm }) =>
      state.held !== null && isDue(state) ? { held: state.held, isCalm, ...lookAt(state) } : undefined,
    step(holder, { held, isCalm }: { readonly held: string; readonly isCalm: boolean }, seen: Renewal | undefined) {
      if (seen === undefined) return {};

      const { term, answeredMs, calledMs, ttlS } = seen;
      const isSteady = isCalm && term === holder.term;
      const gapMs = Math.min(answeredMs - holder.answeredMs, maxCountedGapMs);
      const updated = holder.leases.map((lease) => {
        if (lease.id !== held) return { ...lease, ageMs: isSteady ? lease.ageMs + gapMs : 0 };
        return ttlS === null || ttlS <= 0 ? lease : { ...lease, safeUntilMs: safeUntil(calledMs, lease.ttlS) };
      });

      const leases = survivors(updated, seen);
      const heldLease = leases.find(({ id }) => id === held);
      const ended = updated.find((lease) => !leases.includes(lease))?.id ?? holder.ended;

      // etcd refuses a renewal only when the lease is gone.
      const expectedTtlS = ttlS === null ? null : (heldLease?.ttlS ?? ttlS);
      return {
        output: { ...seen, keys: keysOfAll(leases), ttlS: expectedTtlS },
        state: { leases, held: heldLease?.id ?? null, ended, term, answeredMs },
      };
    },
  };

  const replicaOfEnded: ModelOperation<Holder> = {
    kind: "replica-read",
    draw: ({ state }) => state.ended ?? undefined,
    step: () => ({ output: { isListed: false, keys: [] } }),
  };

  return {
    name: "lease",
    initial: { leases: [], held: null, ended: null, term: 0, answeredMs: 0 },
    operations: { look, grant, renew, "replica-of-ended": replicaOfEnded },
    connect: leaseClient,
  };
}
