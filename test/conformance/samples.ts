// A valid and a faulty history for each model. The rules derive all their other histories from these.
import type { JsonValue, Outcome } from "../../history/index.js";

/** One operation. It ends before the next one begins, unless it `overlaps`. */
export interface SampleOperation {
  /** `final`: a read at the end, which a loss needs to show. `other`: what the model needs beside writes and these reads. */
  readonly role: "write" | "final" | "other";
  readonly process: number;
  readonly function: string;
  readonly input: JsonValue;
  readonly output: JsonValue;
  /** Of a final read: its answer if nothing had been written. */
  readonly empty?: JsonValue;
  /** `open`: the history ends before its completion. Default: `ok`. */
  readonly outcome?: Outcome | "open";
  readonly key?: string;
  /** It is answered after all other operations. */
  readonly overlaps?: true;
  /** Time without any operation before its call. */
  readonly pauseMs?: number;
  /** Further fields of its call, and of its completion. */
  readonly called?: Readonly<Record<string, JsonValue>>;
  readonly answered?: Readonly<Record<string, JsonValue>>;
}

export interface Sample {
  readonly valid: readonly SampleOperation[];
  /** If it has final reads, only they show the violation. */
  readonly faulty: readonly SampleOperation[];
  /** A read may be stale unless it is final. */
  readonly converges?: true;
  /** The model requires nothing of the last reads that a system without any write would not give. */
  readonly allowsLoss?: true;
  /** A read may show a write that failed, as at `read-uncommitted`. */
  readonly allowsDirtyReads?: boolean;
  /** Its check may take more than a few passes over the history, so it must ask its budget. */
  readonly searches?: true;
  /** A history that needs the search, if the other two do not. */
  readonly hard?: readonly SampleOperation[];
  /** Its answers are data, so any value is a plain one. */
  readonly answersData?: true;
}

const write = (name: string, input: JsonValue, output: JsonValue = null, process = 0): SampleOperation => ({
  role: "write",
  process,
  function: name,
  input,
  output,
});

const final = (name: string, output: JsonValue, empty: JsonValue, input: JsonValue = null): SampleOperation => ({
  ...write(name, input, output, 1),
  role: "final",
  empty,
});

const other = (name: string, input: JsonValue, output: JsonValue = null): SampleOperation => ({
  ...write(name, input, output, 1),
  role: "other",
});

/** Two writes, and a read that shows both or lacks one. */
function twoWrites(
  name: string,
  inputs: readonly JsonValue[],
  read: (answer: JsonValue) => SampleOperation,
  answers: readonly [JsonValue, JsonValue],
): Sample {
  const writes = inputs.map((input) => write(name, input));
  return { valid: [...writes, read(answers[0])], faulty: [...writes, read(answers[1])] };
}

const register = twoWrites("put", [1, 2], (value) => final("get", value, null), [2, 1]);
const setOf = (add: string, get: string) => twoWrites(add, [1, 2], (list) => final(get, list, []), [[1, 2], [2]]);
const counterOf = (add: string, get: string) => twoWrites(add, [1, 2], (sum) => final(get, sum, 0), [3, 2]);

/** A job that has done the work of these seconds since the first listing. */
function schedule(seconds: readonly number[]): readonly SampleOperation[] {
  const promise = { period_ms: 1_000, promise: "exactly-once" };
  const dueTimes = seconds.map((second) => 1_800_000_000 + second);
  return [write("scheduler", promise), other("ticks", promise, []), other("ticks", promise, dueTimes)];
}

function queueOf(end: SampleOperation): Sample {
  const writes = [write("enqueue", 1), write("enqueue", 2), final("dequeue", 1, null)];
  return { valid: [...writes, final("dequeue", 2, null), end], faulty: [...writes, end] };
}

const queue = queueOf(final("dequeue", null, null));

function transactions(action: string, [all, stale, empty]: readonly [JsonValue, JsonValue, JsonValue]): Sample {
  const writes = [1, 2].map((value) => write("transaction", [[action, 7, value]], [[action, 7, value]]));
  const read = (value: JsonValue) => final("transaction", [["r", 7, value]], [["r", 7, empty]], [["r", 7, null]]);
  return { valid: [...writes, read(all)], faulty: [...writes, read(stale)], searches: true };
}

function bank(): Sample {
  const before = [other("get", null, [5, 5]), write("transfer", { from: 0, to: 1, amount: 2 })];
  return {
    valid: [...before, final("get", [3, 7], [5, 5])],
    faulty: [...before, final("get", [3, 5], [5, 5])],
    allowsLoss: true,
  };
}

function lifecycle(): Sample {
  const writes = [write("bucket-put", 1), write("bucket-put", 2), write("bucket-remove", 1)];
  return { valid: [...writes, final("bucket-list", [2], [])], faulty: [...writes, final("bucket-list", [], [])] };
}

function log(): Sample {
  const sends = [write("send", 11, 0), write("send", 12, 1), write("send", 13, 2)];
  const poll = (...offsets: readonly number[]) =>
    final(
      "poll",
      offsets.map((offset) => [offset, 11 + offset]),
      [],
      0,
    );
  return { valid: [...sends, poll(0, 1, 2)], faulty: [...sends, poll(0, 2)] };
}

function watch(): Sample {
  const before = [
    other("watch", { watcher: 1, from: 1 }),
    ...[1, 2].map((value) => write("put-entry", { name: "e", value }, value)),
  ];
  const events = (...revisions: readonly number[]) =>
    final("events", { events: revisions.map((one) => [one, "e", one]) }, { events: [] }, { watcher: 1 });
  return { valid: [...before, events(1, 2)], faulty: [...before, events(2)] };
}

/** The first lease expires, and its holder then writes with the old token. */
function lease(isAccepted: boolean): readonly SampleOperation[] {
  const acquire = (token: number | null, process: number) => write("lease-acquire", { ttl_ms: 100 }, token, process);
  return [
    acquire(1, 0),
    acquire(null, 1),
    { ...acquire(2, 1), pauseMs: 200 },
    write("fenced-write", 2, true, 1),
    write("fenced-write", 1, isAccepted),
  ];
}

/** Process 1 takes over from process 0, which may then answer once more that it leads. */
function election(lingers: boolean): readonly SampleOperation[] {
  const leads = (tenure: number, process: number) => write("leads", { lease_ms: 60_000 }, tenure, process);
  return [leads(1, 0), leads(1, 0), leads(1, 1), ...(lingers ? [leads(1, 0)] : [])];
}

/** Each element by itself is right, but the two reads disagree about the order of an add and a remove. */
const hardSet = [
  write("add", 1),
  ...[write("add", 2), write("remove", 1), other("get", null, [1, 2]), other("get", null, [])].map(
    (step): SampleOperation => ({
      ...step,
      overlaps: true,
    }),
  ),
];
/** The read lies within the bounds, but no choice of additions makes it. */
const hardCounter = (add: string, get: string): readonly SampleOperation[] => [
  ...[3, 5].map((amount): SampleOperation => ({ ...write(add, amount), outcome: "info" })),
  other(get, null, 4),
];
/** Only equal messages make a queue hard. */
const hardQueue = [
  write("enqueue", 1),
  other("dequeue", null),
  write("enqueue", 1),
  other("dequeue", null, 1),
  other("dequeue", null, 1),
  other("dequeue", null),
];

const lock = (name: string, process: number) => write(name, null, null, process);
const growing = (last: number) => [write("add", 1), write("add", 2), final("get", 3, 0), final("get", last, 0)];
const ids = (...given: readonly number[]) => given.map((id) => write("generate", null, id));

/** By the model's name. The suite fails for a model that has none. */
export const samples: Readonly<Record<string, Sample>> = {
  register: { ...register, searches: true },
  "cas-register": { ...register, searches: true },
  kv: { ...register, searches: true },
  "kv-append": { ...twoWrites("append", ["a", "b"], (text) => final("get", text, ""), ["ab", "b"]), searches: true },
  set: { ...setOf("add", "get"), searches: true, hard: hardSet },
  counter: { ...counterOf("add", "get"), searches: true, hard: hardCounter("add", "get") },
  mutex: {
    valid: [lock("acquire", 0), lock("release", 0), lock("acquire", 1)],
    faulty: [lock("acquire", 0), lock("acquire", 1)],
    searches: true,
  },
  queue: { ...queue, searches: true, hard: hardQueue },
  "unordered-queue": { ...queue, searches: true, hard: hardQueue },
  "list-append": transactions("append", [[1, 2], [1], []]),
  "rw-register": transactions("w", [2, 1, null]),
  "at-least-once-queue": queueOf(final("is-empty", true, true)),
  "offset-log": log(),
  watch: watch(),
  monotonic: { valid: growing(3), faulty: growing(1), allowsLoss: true },
  bank: bank(),
  "bank-with-overdraft": bank(),
  lease: { valid: lease(false), faulty: lease(true) },
  lifecycle: lifecycle(),
  election: { valid: election(false), faulty: election(true) },
  "native-counter": {
    ...counterOf("counter-add", "counter-get"),
    searches: true,
    hard: hardCounter("counter-add", "counter-get"),
  },
  "native-set": setOf("set-add", "set-get"),
  "set-full": { ...setOf("add", "get"), converges: true },
  "total-queue": queue,
  effects: { ...setOf("submit", "effects"), converges: true },
  schedule: { valid: schedule([1, 2, 3]), faulty: schedule([1, 2, 2, 3]) },
  "unique-ids": { valid: ids(7, 8), faulty: ids(7, 7), answersData: true },
  echo: { valid: [write("echo", "a", "a")], faulty: [write("echo", "a", "b")], answersData: true },
  "eventual-set": { ...setOf("broadcast", "get"), converges: true },
  "eventual-counter": { ...counterOf("add", "get"), converges: true },
};
