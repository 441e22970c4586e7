// In a run with several workloads, the keys of each begin with a prefix of its own, which the header names.
import type { JsonValue, Operation } from "./operation.js";
import { transactionFunction } from "./micro-operation.js";

type Request = Pick<Operation, "function" | "key" | "input">;

/** Whether a key belongs to the workload whose keys begin with this prefix. */
export const hasKeyPrefix = (key: JsonValue | undefined, keyPrefix: string): boolean =>
  typeof key === "string" && key.startsWith(keyPrefix);

/** Whether a request belongs to the workload with this prefix. A transaction is judged by the key of its first step. */
export function isOfWorkload({ function: name, key, input }: Request, keyPrefix: string): boolean {
  if (name !== transactionFunction) return hasKeyPrefix(key, keyPrefix);

  const firstStep: JsonValue | undefined = Array.isArray(input) ? input[0] : undefined;
  return Array.isArray(firstStep) && hasKeyPrefix(firstStep[1], keyPrefix);
}
