// Guesses from the name of a field what it is for.
//
// Histories from other tools have fields that Minos does not define, such as `:error`, "Ok" or "ttl". Some of them
// change what an operation means. So each name gets a *field role*, such as `success` or `harmless`. If a field's role
// bears on the meaning, a reader either uses the field or refuses the file. It ignores all other fields. The user can
// say what any field means, with `--field NAME=MEANING`.
import type { JsonValue } from "../operation.js";
import { flagOf, reasonOf } from "./reasons.js";

/** By role: the names that suggest it, in lower case and without punctuation. */
const namesByRole = {
  value:
    "value val v values vals data result results output out ret retval returned response resp reply answer payload body content contents element elements elem item items amount delta newvalue newval read got",
  key: "key k keys keyname register reg object obj variable var path",
  previous: "previous prev prevvalue prevval previousvalue oldvalue oldval old",
  observed: "observed current actual currentvalue actualvalue",
  success:
    "ok okay isok success issuccess successful succeeded succeed applied swapped committed acked acknowledged accepted written stored acquired granted",
  failure: "fail failed failure rejected refused aborted",
  found: "found exists exist present isfound keyexists hit",
  missing: "notfound missing absent empty isempty",
  unknown: "unknown timeout timedout istimeout maybe indeterminate ambiguous pending",
  error: "error err errmsg errormessage errormsg errstr errcode errorcode errno exception",
  status: "status outcome code statuscode",
  condition:
    "ttl expires expiry ifabsent ifexists ifmatch ifnotexists nx xx expectedversion prevversion prevexist delete deleted isdelete tombstone rangeend prefix",
  harmless:
    "node nodes nodeid server serverid host endpoint replica leader peer client clientid clerkid thread threadid worker session sessionid seq seqno seqnum sequence id opid requestid reqid traceid spanid trace uuid index time timestamp ts latency duration elapsed attempt attempts retries debug log note notes comment meta metadata info tag tags label extra description term revision rev version phase final",
} as const;

/**
 * What a field is for. Most roles are named for what the field holds or, for a flag, for what `true` means. A
 * `condition` makes a write depend on something, or limits its life. A `harmless` field cannot change the meaning.
 */
export type Role = keyof typeof namesByRole;

const roles: ReadonlyMap<string, Role> = new Map(
  Object.entries(namesByRole).flatMap(([role, names]) => names.split(" ").map((name) => [name, role as Role] as const)),
);

/**
 * The meanings that `--field` can give to a field. `time` makes the field the event's time, and `ignored` drops it.
 * `call` and `return` are the two times of an operation in Porcupine's format.
 * Each of the other meanings is the role of the same name.
 */
export const fieldMeanings = [
  "key",
  "value",
  "previous",
  "error",
  "success",
  "found",
  "time",
  "call",
  "return",
  "ignored",
] as const;
export type FieldMeaning = (typeof fieldMeanings)[number];

/** A name without case and punctuation, so that `:timed-out?`, "TimedOut" and "timed_out" are equal. */
export function plainName(name: string): string {
  return name.toLowerCase().replaceAll(/[^a-z\d]/g, "");
}

/** Splits a name into words in lower case. "leaseTtlMs" and `:lease-ttl-ms` have the same three words. */
export const wordsOf = (name: string): readonly string[] =>
  name
    .replaceAll(/(?<=[a-z])(?=[A-Z])/g, " ")
    .toLowerCase()
    .split(/[^a-z]+/);

const roleCache = new Map<string, Role | null>();

/**
 * The role that a field's name suggests, or null if it suggests none. A unit after a time, as in "latencyMs", is
 * ignored.
 */
export function roleOf(name: string): Role | null {
  let role = roleCache.get(name);
  if (role !== undefined) return role;
  const plain = plainName(name);
  role = roles.get(plain) ?? roles.get(plain.replace(/(?<=latency|duration|elapsed|time)[nmu]?s$/, "")) ?? null;
  if (roleCache.size < 1000) roleCache.set(name, role);
  return role;
}

/** A field of an event besides those that its format defines. */
export type ExtraField = readonly [name: string, value: JsonValue];

/** Whether the field says that its operation did not simply succeed. */
export function deniesSuccess([name, value]: ExtraField): boolean {
  if (value === null) return false;
  const role = roleOf(name);
  // A number under :applied or :acked may be an index or a count, so only 0 is taken for a no.
  if (role === "success") return typeof value === "number" ? value === 0 : flagOf(value) !== true;
  // A number under :timeout is the time limit, and does not say that the operation timed out.
  if (role === "failure" || role === "unknown") return typeof value !== "number" && flagOf(value) === true;
  if (role === "error") return reasonOf(value) !== "success";
  return role === "status" && ["unknown", "mismatch", "refused"].includes(reasonOf(value));
}

/**
 * If an operation lacks its value, the value may be in another field. Returns the name of such a field, or null.
 * If the value `isMissing` altogether, any field that is not harmless may hold it. If it is recorded as null, only a
 * field with a name such as "result" may.
 */
export function fieldHoldingValue(extras: readonly ExtraField[], isMissing: boolean): string | null {
  const suspects = extras.filter(([, value]) => isMissing || value !== null).map(([name]) => name);
  const named = suspects.find((name) => roleOf(name) === "value");
  return named ?? (isMissing ? suspects.find((name) => roleOf(name) !== "harmless") : null) ?? null;
}

/** The advice at the end of an error message: the options with which the user can say what a field means. */
export function fieldAdvice(name: string, ...meanings: readonly FieldMeaning[]): string {
  const options = meanings.map((meaning) => `--field ${name}=${meaning}`);
  const ignored = `--field ${name}=ignored if it does not matter`;
  if (options.length === 0) return `pass ${ignored}`;
  return `pass ${options.join(" or ")} if that is its meaning, or ${ignored}`;
}

/** The meanings that the user gave to fields, by their plain names. */
export function meaningsByName(fields: Readonly<Record<string, FieldMeaning>> = {}): ReadonlyMap<string, FieldMeaning> {
  return new Map(Object.entries(fields).map(([name, meaning]) => [plainName(name), meaning]));
}

/** Names with "key" in them that are not the key of an object, such as "idempotencyKey" or "keyExists". */
const otherUseOfKey = /idem|req|trace|dedup|api|exist/i;
/** Names that may be the key of an object, but also the id of a request or of a client. */
const possibleKey = /^(?:id|name|row|account|queue|topic|lock|counter|set|doc|table|db)$/i;

/**
 * Finds a field that may be the key of a history that seems to have no keys. If such a field were ignored, the
 * operations on different objects would be judged as if they were on one.
 */
export class KeySuspects {
  /** By field, and then by value: the first process that used it. */
  readonly #seen = new Map<string, Map<string, unknown>>();
  /** The fields of which two processes have used the same value. */
  readonly #sharedByProcesses = new Set<string>();

  /**
   * Takes a field of a call. Returns whether the field now looks like a key: it has had several values, and either its
   * name says "key", or two processes have used the same value.
   */
  take([name, value]: ExtraField, process: unknown): boolean {
    const isNamed = roleOf(name) === "key" || (/key/i.test(name) && !otherUseOfKey.test(name));
    if (!isNamed && !possibleKey.test(name)) return false;

    const firstUsers = this.#seen.get(name) ?? new Map<string, unknown>();
    this.#seen.set(name, firstUsers);
    const text = JSON.stringify(value);
    if (!firstUsers.has(text)) firstUsers.set(text, process);
    // Two processes never have the same id of a request or of a client. So if they share a value, it names an object.
    else if (firstUsers.get(text) !== process) this.#sharedByProcesses.add(name);
    return firstUsers.size > 1 && (isNamed || this.#sharedByProcesses.has(name));
  }
}
