// The interface of engines that judge one key while its events arrive.
import type { LiveOperation } from "./operation.js";

/** Why an engine gave up a key. */
export interface GivenUp {
  readonly budget: "configurations" | "memory" | "time";
  readonly sentence: string;
}

/**
 * Receives calls and returns in time order, with calls first on ties.
 * A call arrives only when its outcome is known. Failed operations are omitted, and unknown
 * operations never return.
 */
export interface LiveEngine {
  call(operation: LiveOperation): void;
  /** False when no linearization explains everything that has returned up to now. */
  return(operation: LiveOperation): boolean;
  /** Things kept in memory: configurations, values, operations of unknown outcome. */
  readonly held: number;
}

/** Thrown by an engine that a budget stopped. */
export class EngineGaveUp extends Error {
  override readonly name = "EngineGaveUp";
  constructor(readonly why: GivenUp) {
    super(why.sentence);
  }
}
