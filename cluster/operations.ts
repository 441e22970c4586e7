// What an operator asks of a running system, such as a compaction. Minos uses these as faults.
import type { JsonValue } from "../history/index.js";
import type { NodeName } from "./names.js";

/** The part of a cluster that carries out the operations of its system. */
export interface Operations {
  /** `on`: whether only the leader takes the operation. */
  readonly offered: readonly { readonly name: string; readonly on: "leader" | "any" }[];
  /** Asks the node at once, and resolves with the evidence that it was done. Rejects otherwise, and when `signal` aborts. */
  perform(name: string, node: NodeName, signal: AbortSignal): Promise<JsonValue>;
}
