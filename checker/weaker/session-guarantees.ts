// The four session guarantees on one register. They come from Terry, Demers, Petersen, Spreitzer,
// Theimer and Welch ("Session Guarantees for Weakly Consistent Replicated Data", 1994). The
// definitions follow Viotti and Vukolić ("Consistency in Non-Transactional Distributed Storage
// Systems", 2016).
//
// All writes have one order. Each read returns the latest write visible to it, or the initial
// value. The guarantees require:
//
//   read your writes     the writes that its session made before are visible to a read;
//   monotonic reads      what was visible to a read is visible to the later reads of its session;
//   monotonic writes     the writes of a session stand in the session's order;
//   writes follow reads  what was visible to a read stands before the later writes of its session.
//
// A successful cas is a read followed by a write. Fewer visible writes are always better, so each
// guarantee only orders some pairs of writes. Guarantees hold together iff their pairs form no
// cycle.
import { cycleIn, tangled, type Edge } from "./graph.js";
import type { GuaranteeFinding, SessionGuarantee } from "../common/verdict.js";
import { initialWrite, withProofs, type Sessions, type Step } from "./sessions.js";

/** Guarantees about writes come first, because reads are judged against the order of writes. */
export const sessionGuarantees: readonly SessionGuarantee[] = [
  "monotonic writes",
  "writes follow reads",
  "monotonic reads",
  "read your writes",
];

interface GuaranteeEdge extends Edge {
  /** Operations that show it, beside the two writes. */
  readonly because: readonly number[];
  /** The guarantee that requires this edge. */
  readonly label: SessionGuarantee;
}

/** With more pairs, the result is unknown. */
const maxEdges = 400_000;

/** Accepts each guarantee that can hold with those accepted before. Witnesses are positions. */
export function judgeGuarantees(known: Sessions, guess: Sessions | null): readonly GuaranteeFinding[] {
  const certainly = new RequiredOrders(known);
  const possibly = guess === known ? certainly : guess === null ? null : new RequiredOrders(guess);
  const nothing = { given: [], witness: [] } as const;
  if (possibly?.contradictionIn(sessionGuarantees) === null)
    return sessionGuarantees.map((guarantee) => ({ guarantee, holds: true, ...nothing }));
  const taken: SessionGuarantee[] = [];
  return sessionGuarantees.map((guarantee): GuaranteeFinding => {
    const wanted = [...taken, guarantee];
    const cycle = certainly.contradictionIn(wanted);
    if (cycle !== null && cycle !== "too many") {
      const given = taken.filter((one) => cycle.some(({ label }) => label === one));
      const witness = cycle.flatMap(({ from, to, because }) => [from, to, ...because]);
      return { guarantee, holds: false, given, witness: withProofs(witness, known.provedBy) };
    }
    const holds = possibly?.contradictionIn(wanted) === null;
    if (holds) taken.push(guarantee);
    return { guarantee, holds: holds ? true : "unknown", ...nothing };
  });
}

/** The pairs of writes that the guarantees order. */
class RequiredOrders {
  /** The edges of all four guarantees that may be on a cycle. Null if there are too many. */
  readonly #tangled: readonly GuaranteeEdge[] | null;

  constructor(private readonly sessions: Sessions) {
    const every = edgesOf(sessions, sessionGuarantees);
    this.#tangled = every === null ? null : tangled(every, initialWrite);
  }

  /** Null when these can hold together. */
  contradictionIn(wanted: readonly SessionGuarantee[]): readonly GuaranteeEdge[] | "too many" | null {
    const edges = this.#edgesFor(wanted);
    return edges === null ? "too many" : cycleIn(edges, initialWrite);
  }

  #edgesFor(wanted: readonly SessionGuarantee[]): readonly GuaranteeEdge[] | null {
    // With monotonic writes, the other guarantees need fewer pairs.
    if (this.#tangled === null || !wanted.includes("monotonic writes")) return edgesOf(this.sessions, wanted);
    return this.#tangled.filter(({ label }) => wanted.includes(label));
  }
}

/** Null when there are too many. */
function edgesOf({ sessions }: Sessions, wanted: readonly SessionGuarantee[]): readonly GuaranteeEdge[] | null {
  const edges: GuaranteeEdge[] = [];
  for (const steps of sessions) if (!addEdges(edges, steps, wanted)) return null;
  return edges;
}

/** False when there are too many. */
function addEdges(edges: GuaranteeEdge[], steps: readonly Step[], wanted: readonly SessionGuarantee[]): boolean {
  const add = (from: number, to: number, because: readonly number[], label: SessionGuarantee): void => {
    edges.push({ from, to, because, label });
  };
  const ordered = wanted.includes("monotonic writes");
  const monotonicReads = wanted.includes("monotonic reads");
  const readYourWrites = wanted.includes("read your writes");
  const writesFollowReads = wanted.includes("writes follow reads");
  const writes: number[] = [];
  /** Reads whose visible writes precede the next write, or all later writes if not `ordered`. */
  let reads: Step[] = [];
  /** By write: the first read of the session that saw it. */
  const firstToSee = new Map<number, number>();
  let previous: Step | null = null;
  for (const step of steps) {
    if (edges.length > maxEdges) return false;
    const { at, sees } = step;
    if (sees !== null) {
      if (monotonicReads) {
        if (previous?.sees != null && previous.sees !== sees)
          add(previous.sees, sees, [previous.at, at], "monotonic reads");
        // A cas cannot see its own write, so an earlier read of that write is not monotonic.
        const seer = step.writes ? firstToSee.get(at) : undefined;
        if (seer !== undefined) add(at, at, [seer, sees], "monotonic reads");
      }
      if (readYourWrites)
        for (const write of ordered ? writes.slice(-1) : writes)
          if (write !== sees) add(write, sees, [at], "read your writes");
      previous = step;
      reads.push(step);
      if (!firstToSee.has(sees)) firstToSee.set(sees, at);
    }
    if (!step.writes) continue;
    const last = writes.at(-1);
    if (ordered && last !== undefined) add(last, at, [], "monotonic writes");
    if (writesFollowReads)
      for (const read of reads) add(read.sees ?? initialWrite, at, [read.at], "writes follow reads");
    if (ordered) reads = [];
    writes.push(at);
  }
  return true;
}
