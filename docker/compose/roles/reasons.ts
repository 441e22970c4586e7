// A guessed role may be wrong, so each comes with a reason, which the user sees before the run.

export interface ExplainedRoles {
  /** The services that get faults. */
  readonly nodes: readonly string[];
  /** The services that get the requests of clients. */
  readonly servers: readonly string[];
  /** Why a service has its role, by the name of the service. */
  readonly reasons: ReadonlyMap<string, string>;
}

export interface Narrowing<Candidate> {
  /**
   * Keeps only the candidates with the highest score. True scores higher than false. The two texts become the reasons
   * of the candidates that are kept and dropped.
   */
  readonly prefer: (
    score: (candidate: Candidate, remaining: readonly Candidate[]) => boolean | number,
    whyKept: string,
    whyDropped: string,
  ) => void;
  /** Returns the remaining candidates, and gives them the reason of the latest step that has dropped any. */
  readonly winners: () => readonly Candidate[];
}

/** Chooses among candidates by one kind of evidence after another, and records a reason for each in `reasons`. */
export function narrowing<Candidate extends { readonly name: string }>(
  candidates: readonly Candidate[],
  reasons: Map<string, string>,
): Narrowing<Candidate> {
  let remaining = candidates;
  let winningReason = "the only program";

  return {
    prefer(score, whyKept, whyDropped) {
      const scores = remaining.map((candidate) => Number(score(candidate, remaining)));
      const best = Math.max(...scores);
      const dropped = remaining.filter((_, index) => scores[index] !== best);
      if (dropped.length === 0) return;

      for (const { name } of dropped) reasons.set(name, whyDropped);
      remaining = remaining.filter((candidate) => !dropped.includes(candidate));
      winningReason = whyKept;
    },
    winners() {
      for (const { name } of remaining) reasons.set(name, winningReason);
      return remaining;
    },
  };
}

/** The reason for a role that `x-minos` or an option has given. */
export const statedReason = "as configured";

/** The roles as the user sees them, in the order of the table. */
const roleLabels = [
  { label: "gets requests and faults", isNode: true, isServer: true },
  { label: "gets only requests", isNode: false, isServer: true },
  { label: "gets only faults", isNode: true, isServer: false },
  { label: "is left alone", isNode: false, isServer: false },
];
const labelWidth = Math.max(...roleLabels.map(({ label }) => label.length));

/** Returns the lines of a table of the roles. Services with the same role for the same reason share a line. */
export function describeRoles({ nodes, servers, reasons }: ExplainedRoles): readonly string[] {
  const nodeNames = new Set<string>(nodes);
  const serverNames = new Set<string>(servers);

  return roleLabels.flatMap(({ label, isNode, isServer }) => {
    const namesByReason = new Map<string, string[]>();
    for (const [name, reason] of reasons) {
      const hasRole = nodeNames.has(name) === isNode && serverNames.has(name) === isServer;
      if (hasRole) namesByReason.set(reason, [...(namesByReason.get(reason) ?? []), name]);
    }
    return [...namesByReason].map(([reason, names]) => `${label.padEnd(labelWidth)}  ${names.join(", ")} (${reason})`);
  });
}
