// Lists the workloads, and finds one that fits a system. A new workload belongs into the `workloads` of an extension.
import type { Signatures, System } from "../cluster/index.js";
import { withAddedRows, fromExtensions, UsageError } from "../common/index.js";
import { formOf } from "./form.js";
import { casContention, deletes, failover, mixed, readWrite, register, registerSmall } from "./register.js";
import { scenario1, scenario2, scenario3 } from "./scenarios.js";
import { sharedSignatures } from "./signatures.js";
import { hasTransactions, type Workload } from "./workload.js";
import type { WorkloadsExtension } from "./extension.js";

/** The workloads of the base, by their names in camel case. docs/workloads.md describes each. */
export const builtInWorkloads = {
  register,
  registerSmall,
  casContention,
  failover,
  mixed,
  readWrite,
  deletes,
  scenario1,
  scenario2,
  scenario3,
} as const;

const placeOf = ({ listing }: Workload): number => listing?.place ?? Number.MAX_SAFE_INTEGER;

/** The workloads of the base and of the extensions, by the names that plans use, such as "list-append". */
export const allWorkloads = fromExtensions(
  (extensions: readonly WorkloadsExtension[]): ReadonlyMap<string, Workload> => {
    const tables = [builtInWorkloads, ...extensions.map(({ workloads = {} }) => workloads)];
    const workloads = tables.flatMap((table) => Object.values(table));
    const inOrder = workloads.toSorted((first, second) => placeOf(first) - placeOf(second));
    const rows = inOrder.map((workload) => ({ name: workload.name, value: workload }));
    return withAddedRows("workloads", [], rows);
  },
);

/**
 * The signatures (signatures.ts) of the functions that the built-in workloads declare. If a user's workload calls a
 * function of the same name, its answers and effects are checked in the same way.
 */
export const builtInSignatures = fromExtensions(
  (): Signatures =>
    new Map([
      ...sharedSignatures,
      ...[...allWorkloads().values()].flatMap((workload) => [...((workload.native ?? workload).signatures ?? [])]),
    ]),
);

/**
 * The signatures (signatures.ts) of all functions in a run. If a workload declares a function that Minos already knows,
 * the fields that it gives replace the built-in ones, and the other fields stay.
 */
export function signaturesOf({
  signatures = new Map(),
  hasOwnFunctions,
}: Pick<Workload, "signatures" | "hasOwnFunctions">): Signatures {
  if (hasOwnFunctions === true) return signatures;

  const merged = new Map(builtInSignatures());
  for (const [name, signature] of signatures) merged.set(name, { ...builtInSignatures().get(name), ...signature });
  return merged;
}

/**
 * The workloads that differ only in their mix of get, put and cas. One checker judges them all, so one of them is enough
 * in a run with several workloads.
 */
export const registerMixes: readonly Workload[] = [register, registerSmall, casContention, failover, mixed, readWrite];

/** The workloads to try first for a system, beginning with the most general one. */
const preferred = fromExtensions((): readonly Workload[] => {
  const placeAsDefaultOf = ({ listing }: Workload): number => listing?.placeAsDefault ?? Infinity;
  return [...allWorkloads().values()]
    .filter((workload) => placeAsDefaultOf(workload) < Infinity)
    .toSorted((first, second) => placeAsDefaultOf(first) - placeAsDefaultOf(second));
});

/** Finds a candidate that calls only functions of the system, and brings no faults of its own. */
export function fittingWorkload(
  candidates: readonly Workload[],
  system: Pick<System, "functions">,
): Workload | undefined {
  const fits = (workload: Workload): boolean =>
    workload.ownFaults === null && formOf(workload, system).functions.every((name) => system.functions.includes(name));

  const preferredCandidates = preferred().filter((workload) => candidates.includes(workload));
  return preferredCandidates.find(fits) ?? candidates.find(fits);
}

/** A client whose functions fit no workload usually belongs to an application, and not to a store. */
export const adviceOnApplications =
  "if your application accepts work and does it later, give the client the function submit, for the workload effects (docs/applications.md); " +
  "for any other promise, keep your functions and add draw and judge, for the workload rule (docs/applications.md#a-rule-of-your-own)";

export const noWorkloadFits = ({ functions }: Pick<System, "functions">): UsageError =>
  new UsageError(
    `no workload fits a client that has ${functions.length === 0 ? "no functions" : `only the functions ${functions.join(", ")}`}`,
    `${adviceOnApplications}; docs/workloads.md lists the functions of the other workloads`,
  );

/** The workload to suggest for a system with transactions. It is undefined if no extension brings one. */
export const firstTransactionWorkload = (): Workload | undefined => [...allWorkloads().values()].find(hasTransactions);
