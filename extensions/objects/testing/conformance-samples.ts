// A valid and a faulty history for each model of this extension, for the suite in test/conformance/.
import {
  write,
  final,
  other,
  setOf,
  counterOf,
  type Sample,
  type SampleOperation,
  type Samples,
} from "../../../test/conformance/sample.js";

function queueOf(end: SampleOperation): Sample {
  const writes = [write("enqueue", 1), write("enqueue", 2), final("dequeue", 1, null)];
  return { valid: [...writes, final("dequeue", 2, null), end], faulty: [...writes, end] };
}

const queue = queueOf(final("dequeue", null, null));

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

export const samples: Samples = {
  set: { ...setOf("add", "get"), searches: true, hard: hardSet },
  counter: { ...counterOf("add", "get"), searches: true, hard: hardCounter("add", "get") },
  mutex: {
    valid: [lock("acquire", 0), lock("release", 0), lock("acquire", 1)],
    faulty: [lock("acquire", 0), lock("acquire", 1)],
    searches: true,
  },
  queue: { ...queue, searches: true, hard: hardQueue },
  "unordered-queue": { ...queue, searches: true, hard: hardQueue },
  "at-least-once-queue": queueOf(final("is-empty", true, true)),
  monotonic: { valid: growing(3), faulty: growing(1), allowsLoss: true },
  bank: bank(),
  "bank-with-overdraft": bank(),
  lease: { valid: lease(false), faulty: lease(true) },
  lifecycle: lifecycle(),
  "native-counter": {
    ...counterOf("counter-add", "counter-get"),
    searches: true,
    hard: hardCounter("counter-add", "counter-get"),
  },
  "native-set": setOf("set-add", "set-get"),
  "set-full": { ...setOf("add", "get"), converges: true },
  "total-queue": queue,
  "unique-ids": { valid: ids(7, 8), faulty: ids(7, 7), answersData: true },
};
