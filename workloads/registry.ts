// The workloads by name.
import { counter } from "./counter.js";
import { monotonic } from "./monotonic.js";
import { mutex } from "./mutex.js";
import { queue } from "./queue.js";
import { casContention, failover, mixed, register, registerSmall } from "./register.js";
import { scenario1, scenario2, scenario3 } from "./scenarios.js";
import { set } from "./set.js";
import { listAppend, rwRegister } from "./transactions.js";
import { uniqueIds } from "./unique-ids.js";
import { defineWorkload, type WorkloadDefinition } from "./define-workload.js";
import type { Workload } from "./workload.js";

/** The workloads that come with Minos, by their names in camel case. docs/workloads.md describes each. */
export const builtInWorkloads = {
  register,
  registerSmall,
  casContention,
  set,
  counter,
  mutex,
  uniqueIds,
  monotonic,
  failover,
  mixed,
  queue,
  listAppend,
  rwRegister,
  scenario1,
  scenario2,
  scenario3,
} as const;

const all = new Map<string, Workload>(Object.values(builtInWorkloads).map((workload) => [workload.name, workload]));
const shipped: ReadonlySet<string> = new Set(all.keys());

/** Every workload, by its name: those that ship with Minos, and those that were added. */
export const workloads: ReadonlyMap<string, Workload> = all;

/** Adds or replaces a user's workload. Throws if it is invalid or has a built-in name. */
export function addWorkload(definition: WorkloadDefinition): void {
  const workload = defineWorkload(definition);
  if (shipped.has(workload.name))
    throw new Error(`a workload called ${workload.name} ships with Minos: give yours another name`);
  all.set(workload.name, workload);
}
