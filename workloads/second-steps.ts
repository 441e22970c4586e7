// Under a consistency model that allows stale reads, operations on random keys seldom show a violation. So the load of
// registers lets an extension follow each operation at once with a second one in the same session.
import type { NodeName } from "../cluster/index.js";
import type { Random } from "../common/index.js";
import type { JsonValue } from "../history/index.js";
import type { GeneratorContext, GeneratorUpdate, PlannedOperation } from "./generator.js";
import type { Picker } from "./load-shape.js";

export interface SecondStepsOptions {
  readonly keys: readonly string[];
  /** The nodes that get clients. Thread t is pinned to node t mod n. */
  readonly nodes: readonly NodeName[];
  readonly random: Random;
  readonly pick: Picker;
  /** The share of gets among the second operations. */
  readonly readShare: number;
  /** Returns a value that no put has written yet. */
  readonly uniqueValue: () => number;
}

export interface SecondSteps {
  /** Takes each operation that the load sends, and returns it. */
  sent(operation: PlannedOperation): PlannedOperation;
  /** The free thread that shall make a first put of this key, or null to leave the choice to the load. */
  writerFor(key: JsonValue, freeThreads: readonly number[]): number | null;
  /** Takes each completion. */
  completed(update: GeneratorUpdate): void;
  /** The second operation of one of the free threads, or null if none is due. */
  next(context: GeneratorContext): PlannedOperation | null;
}
