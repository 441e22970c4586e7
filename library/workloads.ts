// Joins the workloads of the base and of the extensions into one object, whose type has each by its name.
import * as extensions from "../extensions/list.js";
import { builtInWorkloads, type Workload, type WorkloadsExtension } from "../workloads/index.js";

type NamesIn<Extension> = Extension extends { readonly workloads: infer Table } ? keyof Table : never;
type WorkloadName = keyof typeof builtInWorkloads | NamesIn<(typeof extensions)[keyof typeof extensions]>;

const shipped: readonly (WorkloadsExtension & { readonly name: string })[] = Object.values(extensions);
const tables = [builtInWorkloads, ...shipped.map((extension) => extension.workloads ?? {})];

/** The workloads that come with Minos, by their names in camel case. docs/workloads.md describes each. */
export const workloads = Object.fromEntries(tables.flatMap((table) => Object.entries(table))) as Readonly<
  Record<WorkloadName, Workload>
>;
