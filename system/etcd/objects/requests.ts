// The inputs and answers on which the model of a folder and its client agree.

/** The names of a folder's keys, in their order. */
export const names: readonly string[] = ["a", "b", "c", "d", "e", "f"];
export const leaseNames: readonly string[] = ["x", "y"];

/** `version` counts the puts since the key was created. */
export type Entry = {
  readonly name: string;
  readonly value: string;
  readonly lease: string | null;
  readonly version: number;
};
/** With `keeps`, the key must exist, and retains its value or its lease in place of the given one. */
export type Put = Omit<Entry, "version"> & { readonly keeps?: "value" | "lease" };
/** Both ends belong to the range. */
export type Range = { readonly from: string; readonly to: string };
export type Scan = Range & {
  readonly limit: number;
  readonly sortBy: "name" | "value";
  readonly descends: boolean;
  readonly returns: "entries" | "names" | "count";
};
export type PastScan = Scan & { readonly revision: number };

/** A condition must hold for each key in its range. etcd orders leases by their ids, which the model does not know. */
export type Condition = Range &
  (
    | { readonly relation: Relation; readonly version: number }
    | { readonly relation: Relation; readonly value: string }
    | { readonly relation: "equal" | "unequal"; readonly lease: string | null }
  );
export type Relation = "equal" | "greater" | "less" | "unequal";
export type Transaction = {
  readonly condition: Condition;
  readonly success: readonly Step[];
  readonly failure: readonly Step[];
};
export type Step =
  | { readonly put: Put }
  | { readonly delete: Range }
  | { readonly scan: Scan }
  | { readonly transaction: Transaction };

/** The answer to a put whose lease does not exist. */
export const leaseNotFound = "lease not found";
/** The answer to a put that keeps a part of an absent key. */
export const keyNotFound = "key not found";
/** The answer to a scan of a revision that a compaction has removed. */
export const compacted = "compacted";
