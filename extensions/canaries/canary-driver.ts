// Puts a canary between a run and its clients. A run sends each operation through a `Driver`. This file wraps that
// driver, and hands each call to the canary's falsifier (`kinds.ts`), which may change the request or the answer.
//
//   run ──► canary driver ──► falsifier ──► real driver ──► client ──► system
//
// The history records what comes back to the run, and so has the falsified answers. The true ones are kept here.
import { allowsStaleReads } from "../../checker/index.js";
import type { Driver, Invocation, InvocationEvents, System } from "../../cluster/index.js";
import { createRandom } from "../../common/index.js";
import { type JsonValue, type TimeNs } from "../../history/index.js";
import { canaryKinds, type Call, type CanaryName } from "./kinds.js";

/** The record of one answer that a canary has falsified. */
export type FalsifiedAnswer = {
  /** The `index` of the operation in the run's history. */
  readonly operation: number;
  readonly time_ns: TimeNs;
  readonly thread: number;
  readonly node: string;
  readonly function: string;
  readonly key: JsonValue;
  /** The true output of the operation, or a text that says what really became of it, such as "never asked for". */
  readonly truth: JsonValue;
  /** For a stale read: the time from the first reply that showed the newer value to this call. Otherwise null. */
  readonly stale_ms: number | null;
};

export interface CanaryDriver extends Driver {
  /** The number of opportunities so far: answers that could have been falsified, including those that were. */
  readonly opportunities: number;
  readonly falsified: readonly FalsifiedAnswer[];
}

/** The first answer is falsified within this many opportunities, so that even a short run has one. */
const firstWithin = 10;
/** The timeout of a request that the canary sends on its own, and that the history does not record. */
const hiddenTimeoutMs = 1_000;

/** What a wrapper of a driver gets to know of the run's plan. */
type WrappedPlan = Parameters<NonNullable<System["wrapDriver"]>>[1];

/**
 * Wraps a driver with the canary `name`. Answers are falsified until the final reads begin. The exception is the canary
 * `stale-read` under a consistency model that allows stale reads. Under such a model only a stale final read is a
 * violation, so the canary falsifies the final reads too.
 */
export function canaryDriver(driver: Driver, name: CanaryName, plan: WrappedPlan): CanaryDriver {
  const { oneIn, begin } = canaryKinds[name];
  const random = createRandom(plan.seed, `canary ${name}`);
  const falsified: FalsifiedAnswer[] = [];
  let operationCount = 0;
  let opportunities = 0;
  // The load uses the threads below `concurrency`. Each unrecorded request gets a new thread above those.
  let nextHiddenThread = plan.concurrency;
  // The number of the opportunity at which the next answer is falsified.
  let nextDue = random.integer(1, Math.min(firstWithin, oneIn));
  // Once this is set, calls bypass the falsifier.
  let isHonest = false;

  const falsify = begin({
    random,
    nowMs: () => driver.now() / 1e6,
    after: (ms, callback) => driver.at(Math.ceil((driver.now() / 1e6 + ms) * 1e6), callback),
    isDue() {
      opportunities += 1;
      if (opportunities < nextDue) return false;
      // The gap to the next falsified answer is uniform from 1 to `2 * oneIn - 1`, and so is `oneIn` on average.
      nextDue += random.integer(1, 2 * oneIn - 1);
      return true;
    },
    askUnrecorded({ node, function: functionName, key, input }) {
      if (isHonest) return false;
      const thread = nextHiddenThread;
      nextHiddenThread += 1;
      const hooks = { called: () => undefined, returned: () => undefined, done: () => driver.retire(thread) };
      driver.invoke({ function: functionName, key, input, thread, node, timeoutMs: hiddenTimeoutMs }, hooks);
      return true;
    },
  });

  /** Wraps an invocation for the falsifier. `events` are the callbacks through which the run records it. */
  function callOf(invocation: Invocation, events: InvocationEvents): Call {
    const { thread, node, function: functionName, key } = invocation;
    // The index of the operation in the history, once it has one.
    let index: number | null = null;
    // Whether the real client has reported that its answer has arrived.
    let hasReturned: boolean = false;

    // The history gives an operation its index when it is sent, or when it completes if it never was. Counting at the
    // same moments here gives the same index.
    const assignIndex = (): number => {
      if (index === null) {
        index = operationCount;
        operationCount += 1;
      }
      return index;
    };
    const called = (connection?: object): void => {
      assignIndex();
      events.called(connection);
    };
    const returned = (): void => {
      hasReturned = true;
    };

    return {
      ...invocation,
      ask: (done, request) => driver.invoke({ ...invocation, ...request }, { ...events, called, returned, done }),
      answer(reply) {
        assignIndex();
        // A falsifier may hold a reply back, so the time of the return is taken only now, when the run gets its answer.
        if (hasReturned) events.returned();
        events.done(reply);
      },
      noteFalsified(truth, staleMs = null) {
        const time_ns = driver.now();
        falsified.push({
          operation: assignIndex(),
          time_ns,
          thread,
          node,
          function: functionName,
          key,
          truth,
          stale_ms: staleMs,
        });
      },
    };
  }

  return {
    falsified,
    get opportunities() {
      return opportunities;
    },
    now: () => driver.now(),
    at: (time, callback) => driver.at(time, callback),
    ...(driver.soon === undefined ? {} : { soon: (callback: () => void) => driver.soon?.(callback) }),
    retire: (thread) => driver.retire(thread),
    invoke(invocation, events) {
      if (invocation.phase === "final-read")
        isHonest ||= !(name === "stale-read" && allowsStaleReads(plan.consistency));
      if (isHonest) driver.invoke(invocation, events);
      else falsify(callOf(invocation, events));
    },
  };
}
