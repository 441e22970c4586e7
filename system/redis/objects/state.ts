// What the models of Redis and their client have in common: the state of an object, and the forms of requests and answers.
import type { JsonValue } from "../../../cluster/index.js";
import type { Marker } from "./marker.js";

export type StreamEntry = readonly [id: string, fields: readonly string[]];

export type Stream = {
  readonly entries: readonly StreamEntry[];
  readonly lastId: string;
  /** A stream has at most one consumer group. */
  readonly group: { readonly deliveredId: string; readonly pendingIds: readonly string[] } | null;
};

/** The content of a key, by the answer of TYPE. */
export type Contents = {
  readonly string: string;
  readonly hash: Readonly<Record<string, string>>;
  readonly list: readonly string[];
  /** The members are sorted. */
  readonly set: readonly string[];
  readonly zset: Readonly<Record<string, number>>;
  readonly stream: Stream;
};

export type KeyType = keyof Contents;

/** The answer of PEXPIRETIME, as `deadlineOf` shows it. */
export type Deadline = number | string;
export const noDeadline = -1;

export type Entry = { readonly type: KeyType; readonly content: Contents[KeyType]; readonly deadline: Deadline };

/** The keys of an object, each under its database and its name, as in "2 @a". */
export type Keys = Readonly<Record<string, Entry>>;

/** The client replaces the `@` by the prefix of the object. */
export const keyNames = ["@a", "@b", "@c", "@d"];

export const placeOf = (database: number, key: string): string => `${database} ${key}`;

/** The draws for an object keep these settings until it is recreated. */
export type Settings = {
  readonly databases: readonly number[];
  /** Redis chooses an encoding by whether the values are integers, and by their size. */
  readonly values: "integers" | "short" | "long" | "huge";
  /** Whether a consumer group keeps its deliveries pending until they are acknowledged. */
  readonly acknowledges: boolean;
};

/** A server takes a new replication id whenever it becomes a primary, by a promotion or by a start. */
export type Primary = { readonly address: string; readonly replicationId: string };

export type Keyspace = {
  /** Null until the object has been created. */
  readonly settings: Settings | null;
  readonly keys: Keys;
  readonly marker: Marker;
  /** Who has acknowledged the last write. Null if that write got no answer. */
  readonly writtenAt: Primary | null;
};

/** The words of `text` are separated by spaces. */
export type Command = { readonly database: number; readonly text: string };

export type Request = {
  /** Only a write has this number, which its marker gets. */
  readonly write?: number;
  readonly commands?: readonly Command[];
  /** Whether a script calls the commands. */
  readonly inScript?: boolean;
  /** Asks for all keys instead. With 0, each is read at once, and otherwise with cursors of this COUNT. */
  readonly pageSize?: number;
  readonly settings?: Settings;
};

export type Answer = {
  /** The marker that the server had before the request. */
  readonly marker: Marker;
  /** The replies to the commands, or all keys. */
  readonly result: JsonValue;
  readonly server: Primary | null;
  /** The client's number for a write. A read has none, because a replica whose answers change is taken to lag. */
  readonly request: number | null;
};

/** Long values would swamp the report, so the model writes `{70}` for 70 underscores. */
export const expand = (text: string): string => text.replaceAll(/\{(\d+)\}/g, (_, count) => "_".repeat(Number(count)));
export const abbreviate = (text: string): string => text.replaceAll(/_+/g, (run) => `{${run.length}}`);

/** Times to live are multiples of a century, so that no fault of a clock lets a key expire. */
export const centuryMs = 100 * 365 * 24 * 60 * 60 * 1_000;
/** Absolute deadlines lie after this time, which no time to live reaches. */
export const farFutureMs = 10 * centuryMs;

export const deadlineAfter = (ttlMs: number): Deadline => `centuries: ${Math.round(ttlMs / centuryMs)}`;

/** The deadline of a time to live depends on the server's clock, so it is rounded. All others are exact. */
export const deadlineOf = (expireTimeMs: number, nowMs: number): Deadline =>
  expireTimeMs < 0 || expireTimeMs >= farFutureMs ? expireTimeMs : deadlineAfter(expireTimeMs - nowMs);
