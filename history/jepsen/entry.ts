// One line of a Jepsen history, from an EDN or JSON map, history.txt or jepsen.log.
import type { TextPlace } from "../document.js";
import type { Edn } from "../edn/parse.js";
import { printEdn } from "../edn/values.js";
import { knownFunction } from "../meaning/functions.js";
import type { JsonValue, Outcome } from "../operation.js";

export interface Entry {
  readonly type: "invoke" | Outcome;
  /** Null: the nemesis. */
  readonly process: number | null;
  /** `get` and `put` for Jepsen's read and write; others as they are called. */
  readonly function: string;
  /** Null if the line has no value, which differs from nil. */
  readonly value: Edn | null;
  /** The value of a separate `:key` field. */
  readonly key: Edn | null;
  readonly error: string | null;
  /** The recorded time, from any origin. A bigint counts nanoseconds. A number has no known unit. */
  readonly time: bigint | number | null;
  /** Anything else that a map holds, by name. It may also repeat the fields above. */
  readonly fields: ReadonlyMap<string, Edn>;
  readonly place: TextPlace;
  /** The input or the output of a transaction on logs, in place of `value`. */
  readonly steps?: JsonValue;
}

export function functionNamed(name: string): string {
  return knownFunction(name) ?? name;
}

/** Whether the file marks it as a read at the end of the test. */
export function isFinal({ fields }: Entry): boolean {
  return (
    short(fields.get("final?") ?? fields.get("final") ?? null) === "true" ||
    /final/i.test(short(fields.get("f") ?? null))
  );
}

export const entryTypes = ["invoke", "ok", "fail", "info"] as const satisfies readonly Entry["type"][];

export function isEntryType(name: string | null): name is Entry["type"] {
  return entryTypes.some((known) => known === name);
}

/** Whether the outcome is indeterminate. This includes a dequeue that does not report what it took. */
export function leavesUnknown({ type, function: name, value }: Entry): boolean {
  return type === "info" || (type === "ok" && value === null && (name === "dequeue" || name === "drain"));
}

/** Removes tags such as `#jepsen.history.Op{…}`. */
export function untag(form: Edn): Edn {
  return form.kind === "tagged" ? untag(form.value) : form;
}

/** The items of a form of one of these kinds, whatever its tags. Null for any other form. */
export function itemsIn(form: Edn | null, ...kinds: readonly ("vector" | "list" | "set")[]): readonly Edn[] | null {
  const plain = form === null ? null : untag(form);
  return plain !== null && "items" in plain && kinds.includes(plain.kind) ? plain.items : null;
}

export function pairOf(form: Edn | null): readonly [Edn, Edn] | null {
  const items = itemsIn(form, "vector");
  const [first, second] = items?.length === 2 ? items : [];
  return first === undefined || second === undefined ? null : [first, second];
}

/** For messages. */
export function short(form: Edn | null): string {
  return form === null ? "none" : printEdn(form).slice(0, 60);
}
