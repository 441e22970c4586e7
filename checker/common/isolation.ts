// The names of the isolation levels that a system can promise, and which of them implies which. The names are those of
// Elle and of Adya's thesis "Weak Consistency" (1999). The extension `transactions` defines and checks the levels.

/** The four session guarantees, which are models for gets and puts as well as isolation levels. */
export const guaranteeNames = [
  "read-your-writes",
  "monotonic-reads",
  "monotonic-writes",
  "writes-follow-reads",
] as const;
export type GuaranteeName = (typeof guaranteeNames)[number];

export const isGuarantee = (name: string | undefined): name is GuaranteeName =>
  guaranteeNames.some((guarantee) => guarantee === name);

export const isolationLevels = [
  "read-uncommitted",
  "read-committed",
  "monotonic-atomic-view",
  "read-atomic",
  "causal",
  "parallel-snapshot-isolation",
  "repeatable-read",
  "snapshot-isolation",
  "strong-session-snapshot-isolation",
  "strong-snapshot-isolation",
  "serializable",
  "strong-session-serializable",
  "strict-serializable",
  ...guaranteeNames,
] as const;
export type IsolationLevel = (typeof isolationLevels)[number];

/** The level of a verdict if neither the user nor the system names one. */
export const defaultIsolation = "strict-serializable" satisfies IsolationLevel;

/** For each level, the next weaker ones. Serializable and repeatable read differ only in reads with predicates. */
const nextWeaker: Readonly<Record<IsolationLevel, readonly IsolationLevel[]>> = {
  "strict-serializable": ["strong-session-serializable", "strong-snapshot-isolation"],
  "strong-session-serializable": ["serializable", "strong-session-snapshot-isolation"],
  serializable: ["repeatable-read", "snapshot-isolation"],
  "repeatable-read": ["serializable"],
  "strong-snapshot-isolation": ["strong-session-snapshot-isolation"],
  "strong-session-snapshot-isolation": ["snapshot-isolation", "parallel-snapshot-isolation"],
  "snapshot-isolation": ["read-atomic"],
  "parallel-snapshot-isolation": ["causal"],
  causal: ["read-atomic", "read-your-writes", "monotonic-reads", "monotonic-writes", "writes-follow-reads"],
  "read-atomic": ["monotonic-atomic-view"],
  "monotonic-atomic-view": ["read-committed"],
  "read-committed": ["read-uncommitted"],
  "read-uncommitted": [],
  "read-your-writes": [],
  "monotonic-reads": [],
  "monotonic-writes": [],
  "writes-follow-reads": [],
};

/** By level: all levels that it implies, directly or not. */
const implied = new Map(
  isolationLevels.map((level) => {
    const reached = new Set([level]);
    for (const stronger of reached) for (const weaker of nextWeaker[stronger]) reached.add(weaker);
    return [level, reached];
  }),
);

/** Whether every history that satisfies `level` satisfies `weakerLevel`. A level implies itself. */
export function implies(level: IsolationLevel, weakerLevel: IsolationLevel): boolean {
  return implied.get(level)?.has(weakerLevel) === true;
}
