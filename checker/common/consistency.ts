// The consistency models that a system can promise, by the names of jepsen.io/consistency. docs/models.md defines them.
import { guaranteeNames, isGuarantee, isolationLevels, implies, type GuaranteeName } from "./isolation.js";

/** The models that order the operations of different keys, so that no key can be judged alone. Strongest first. */
export const modelsAcrossKeys = ["ordered-sequential", "sequential", "causal", ...guaranteeNames] as const;
export type ModelAcrossKeys = (typeof modelsAcrossKeys)[number];

/**
 * The consistency models for registers with `get` and `put` that are weaker than linearizability. "causal" and the four
 * session guarantees, from "read-your-writes" to "writes-follow-reads", are also isolation levels of transactions.
 */
export const weakerModels = [
  "ordered-sequential",
  "sequential",
  "causal",
  "sequential-per-key",
  "regular",
  ...guaranteeNames,
  "eventual",
] as const;
/** The name of a consistency model for registers that is weaker than linearizability. */
export type WeakerModel = (typeof weakerModels)[number];

export const consistencyModels = [...new Set(["linearizable", ...weakerModels, ...isolationLevels] as const)];
/** A model of single objects, or an isolation level of transactions. */
export type Consistency = (typeof consistencyModels)[number];

/** Whether the name is that of a model for registers that is weaker than linearizability. */
export const isWeaker = (name: string | undefined): name is WeakerModel => weakerModels.some((model) => model === name);

/** Whether the model says what each session must see, and asks for no single order. */
export const isSessionModel = (model: WeakerModel): model is "causal" | GuaranteeName =>
  model === "causal" || isGuarantee(model);

/** Whether the model orders the operations of different keys. */
export const spansKeys = (model: WeakerModel): model is ModelAcrossKeys =>
  modelsAcrossKeys.some((name) => name === model);

/** Whether a `get` may miss a `put` that was acknowledged before it began. */
export const allowsStaleReads = (name: string | undefined): boolean => isWeaker(name) && name !== "regular";

/** Whether the model orders the operations of a session. A model that follows real time needs no sessions for that. */
export function hasSessions(name: string | undefined): boolean {
  const level = isolationLevels.find((candidate) => candidate === name);
  if (level === undefined) return allowsStaleReads(name) && name !== "eventual";

  const followsRealTime = implies(level, "strong-snapshot-isolation");
  return !followsRealTime && guaranteeNames.some((guarantee) => implies(level, guarantee));
}
