// What the name of a field suggests. A reader uses or refuses a field that bears on the meaning,
// and passes over all others.
import type { JsonValue } from "../operation.js";
import { flagOf, reasonOf } from "./reasons.js";

/** Names in lower case, without punctuation. */
const namesOf = {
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

export type Role = keyof typeof namesOf;

const roles: ReadonlyMap<string, Role> = new Map(
  Object.entries(namesOf).flatMap(([role, names]) => names.split(" ").map((name) => [name, role as Role] as const)),
);

/** The roles that `--field` can give. */
export const fieldMeanings = ["key", "value", "previous", "error", "success", "found", "time", "ignored"] as const;
export type FieldMeaning = (typeof fieldMeanings)[number];

/** `:timed-out?`, "TimedOut" and "timed_out" are one name. */
export function plainName(name: string): string {
  return name.toLowerCase().replaceAll(/[^a-z\d]/g, "");
}

/** "leaseTtlMs" and `:lease-ttl-ms` have the same three words. */
export const wordsOf = (name: string): readonly string[] =>
  name
    .replaceAll(/(?<=[a-z])(?=[A-Z])/g, " ")
    .toLowerCase()
    .split(/[^a-z]+/);

const rolesOfSpellings = new Map<string, Role | null>();

/** Null if the name suggests nothing. */
export function roleOf(name: string): Role | null {
  let role = rolesOfSpellings.get(name);
  if (role !== undefined) return role;
  const plain = plainName(name);
  role = roles.get(plain) ?? roles.get(plain.replace(/(?<=latency|duration|elapsed|time)[nmu]?s$/, "")) ?? null;
  if (rolesOfSpellings.size < 1000) rolesOfSpellings.set(name, role);
  return role;
}

/** A field that a reader has no fixed place for. */
export type Extra = readonly [name: string, value: JsonValue];

/** Whether the field says that its operation did not simply succeed. */
export function deniesSuccess([name, value]: Extra): boolean {
  if (value === null) return false;
  const role = roleOf(name);
  // A number under :applied or :acked may be an index or a count.
  if (role === "success") return typeof value === "number" ? value === 0 : flagOf(value) !== true;
  // A number under :timeout is a limit.
  if (role === "failure" || role === "unknown") return typeof value !== "number" && flagOf(value) === true;
  if (role === "error") return reasonOf(value) !== "success";
  return role === "status" && ["unknown", "mismatch", "refused"].includes(reasonOf(value));
}

/**
 * The field that may hold a value which is not at its place. If that value is `missing`, any field
 * may. If it is null, only the name of a value makes it ambiguous.
 */
export function carrierIn(extras: readonly Extra[], isMissing: boolean): string | null {
  const suspects = extras.filter(([, value]) => isMissing || value !== null).map(([name]) => name);
  const named = suspects.find((name) => roleOf(name) === "value");
  return named ?? (isMissing ? suspects.find((name) => roleOf(name) !== "harmless") : null) ?? null;
}

/** The end of a refusal: how the user says what a field means. */
export function askAbout(name: string, ...meanings: readonly FieldMeaning[]): string {
  const ways = meanings.map((meaning) => `--field ${name}=${meaning}`);
  const ignored = `--field ${name}=ignored if it does not matter`;
  return `say ${ways.length === 0 ? ignored : `${ways.join(" or ")} if that is its meaning, or ${ignored}`}`;
}

/** The meanings that the user gave to fields, by their plain names. */
export function meaningsByName(fields: Readonly<Record<string, FieldMeaning>> = {}): ReadonlyMap<string, FieldMeaning> {
  return new Map(Object.entries(fields).map(([name, meaning]) => [plainName(name), meaning]));
}

/**
 * Finds a field that may be the key of a history that has no keys. All objects would be judged as
 * one without it.
 */
export class KeySuspects {
  /** By field, and then by value: the first process that used it. */
  readonly #seen = new Map<string, Map<string, unknown>>();
  readonly #shared = new Set<string>();

  /** Takes a field of a call. Returns whether it is now known to look like a key. */
  take([name, value]: Extra, process: unknown): boolean {
    const isNamed = roleOf(name) === "key" || (/key/i.test(name) && !/idem|req|trace|dedup|api|exist/i.test(name));
    if (!isNamed && !/^(?:id|name|row|account|queue|topic|lock|counter|set|doc|table|db)$/i.test(name)) return false;
    const users = this.#seen.get(name) ?? new Map<string, unknown>();
    this.#seen.set(name, users);
    const text = JSON.stringify(value);
    if (!users.has(text)) users.set(text, process);
    // The id of a request or of a client is not shared by processes.
    else if (users.get(text) !== process) this.#shared.add(name);
    return users.size > 1 && (isNamed || this.#shared.has(name));
  }
}
