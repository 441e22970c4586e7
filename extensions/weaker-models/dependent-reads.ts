// Counts the reads that could have shown an anomaly between two keys.
//
// A model such as `causal` allows stale reads, so a read is wrong only if its session should have known better. Between
// keys, that takes a chain like this one, in which the last get is the *dependent read*:
//
//   session A   put x (or get x)   put y
//   session B                              get y, which sees A's put   get x
//
// Without such a chain, a system that replicates each key by itself is very likely to pass. Only neighbours in a session
// count, because a replica catches up within moments, and a longer chain would then prove little.
import type { History } from "../../history/index.js";
import { byRateShare, canonical, type Requirement } from "../../checker/index.js";

export const requirements = {
  dependent_reads: {
    description: [
      "reads",
      "dependent reads",
      "a read counts if its session saw another session's write, and then read the key that this writer had used just before",
    ],
    measure: ({ history }) => dependentReads(history),
    // The built-in load makes about one in 15 operations such a read, so this minimum leaves room for faults.
    default({ ordersAcrossKeys, isBackToBack, mustRecover, operations }) {
      if (!ordersAcrossKeys) return undefined;
      return isBackToBack || !mustRecover ? 1 : Math.max(1, Math.floor(operations / 500));
    },
    cause: "load-shows-little",
    excusesOutages: true,
    ofWorkload: (count, share) => (share.ordersAcrossKeys ? byRateShare(count, share) : undefined),
  },
} as const satisfies Record<string, Requirement>;

declare module "../../checker/index.js" {
  interface RequirementsOfExtensions {
    dependent_reads: true;
  }
}

/** A write is forgotten after between one and two times this many later ones, so that a long run needs little memory. */
const rememberedWrites = 100_000;

/** A put that followed an operation on another key in its session. */
interface DependentWrite {
  readonly session: number;
  /** The number of that other key. */
  readonly dependsOn: number;
}

export function dependentReads(history: History): number {
  /** By key and value. When `writes` is full, it takes the place of `olderWrites`. */
  let writes = new Map<string, DependentWrite>();
  let olderWrites = writes;
  /** For each session, the key of its last successful operation, and the key on which a write that it saw depends. */
  const lastBySession = new Map<number, { readonly key: number; readonly dependsOn: number | undefined }>();
  let count = 0;

  for (let index = 0; index < history.length; index++) {
    if (history.outcome(index) !== "ok") continue;
    const session = history.session(index);
    const key = history.keyNumber(index);
    const last = lastBySession.get(session);
    let dependsOn: number | undefined;

    if (history.function(index) === "get") {
      if (last?.dependsOn === key) count += 1;
      const id = `${key} ${canonical(history.output(index))}`;
      const seen = writes.get(id) ?? olderWrites.get(id);
      if (seen?.session !== session) dependsOn = seen?.dependsOn;
    } else if (last !== undefined && last.key !== key) {
      if (writes.size === rememberedWrites) {
        olderWrites = writes;
        writes = new Map();
      }
      writes.set(`${key} ${canonical(history.input(index))}`, { session, dependsOn: last.key });
    }
    lastBySession.set(session, { key, dependsOn });
  }
  return count;
}
