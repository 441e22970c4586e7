// The functions of Minos' models, such as get, put and cas: the names under which other tools record them, and the
// groups of functions that the readers treat alike.
import type { JsonValue } from "../operation.js";
import { plainName } from "./fields.js";

/** Minos' name of a function, by each spelling that it recognises. */
const names: ReadonlyMap<string, string> = new Map(
  Object.entries({
    get: "get read strongread",
    put: "put write set",
    cas: "cas compareandswap compareandset",
    append: "append",
    delete: "delete del",
    add: "add",
    remove: "remove",
    contains: "contains",
    enqueue: "enqueue",
    dequeue: "dequeue",
    drain: "drain",
    acquire: "acquire",
    release: "release",
  }).flatMap(([name, spellings]) => spellings.split(" ").map((spelling) => [spelling, name] as const)),
);

/** Minos' name of a function, or null if it knows none. A `:final-read` is a read. */
export function knownFunction(name: string): string | null {
  return names.get(name) ?? names.get(plainName(name).replace(/^(?:final|last)|final$/, "")) ?? null;
}

/** Functions whose call must say what they write or ask for. */
export const functionsWithInput: ReadonlySet<string> = new Set([
  "put",
  "append",
  "add",
  "remove",
  "contains",
  "enqueue",
]);

/** Functions that change their object, and need no answer beside the outcome. */
export const writingFunctions: ReadonlySet<string> = new Set(
  "put cas append delete add remove enqueue acquire release".split(" "),
);

/**
 * The writes of the remaining models, such as the bank and the lease. These writes need no answer either. The readers
 * pass most of their answers on unchecked, because the checkers of these models refuse an unclear answer themselves.
 */
export const otherWritingFunctions: ReadonlySet<string> = new Set(
  "broadcast transfer set-add counter-add lease-release commit submit bucket-put bucket-remove".split(" "),
);

/** The reads that a file of Jepsen may mark as final. */
export const functionsWithFinalReads: ReadonlySet<string> = new Set(["get", "effects"]);

/** `--function NAME=ignored` leaves out the operations of a function. */
export const ignoredFunction = "ignored";

/** Whether a model is one of counters. */
export const isCounter = (model: string): boolean => model.endsWith("counter");
/** Whether a model is one of sets. */
export const isSet = (model: string): boolean => /^(?:[a-z]+-)?set(?:-[a-z]+)?$/.test(model);

/** What a read of nil stands for. A counter, a set or a text does not exist before its first write. */
export function emptyValueOf(model: string): JsonValue {
  if (isCounter(model)) return 0;
  if (isSet(model)) return [];
  return model === "kv-append" ? "" : null;
}
