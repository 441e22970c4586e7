// The inputs and answers on which the model of a folder and its client agree.

/** The names of a folder's keys, in their order. */
export const names: readonly string[] = ["a", "b", "c", "d", "e", "f"];
export const leaseNames: readonly string[] = ["x", "y"];

export type Put = { readonly name: string; readonly value: string; readonly lease: string | null };
/** `version` counts the puts since the key was created. */
export type Entry = Put & { readonly version: number };
/** Both ends belong to the range. */
export type Range = { readonly from: string; readonly to: string };
export type Scan = Range & { readonly limit: number; readonly descends: boolean; readonly onlyCounts: boolean };

export type Condition = {
  readonly name: string;
  readonly relation: "equal" | "greater" | "less";
  readonly version: number;
};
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
