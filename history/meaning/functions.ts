// The names under which tests record the functions of Minos' models.
import type { JsonValue } from "../operation.js";
import { plainName } from "./fields.js";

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
export const takesValue: ReadonlySet<string> = new Set(["put", "append", "add", "remove", "contains", "enqueue"]);

/** Functions that change their object, and need no answer beside the outcome. */
export const writing: ReadonlySet<string> = new Set(
  "put cas append delete add remove enqueue acquire release".split(" "),
);

/** The writes of the other models that need no answer either. Their models refuse an unclear one. */
export const acknowledging: ReadonlySet<string> = new Set(
  "broadcast transfer set-add counter-add lease-release commit".split(" "),
);

/** What `--function` calls a function whose operations are left out. */
export const ignoredFunction = "ignored";

/** Whether a history is judged as one of counters, or as one of sets. */
export const isCounter = (model: string): boolean => model.endsWith("counter");
export const isSet = (model: string): boolean => /(?:^|-)set(?:-|$)/.test(model);

/** What a read of nil stands for. A counter, a set or a text does not exist before its first write. */
export function nothingIn(model: string): JsonValue {
  return isCounter(model) ? 0 : isSet(model) ? [] : model === "kv-append" ? "" : null;
}
