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

export type FalsifiedAnswer = {
  /** The `index` of the operation in the run's history. */
  readonly operation: number;
  readonly time_ns: TimeNs;
  readonly thread: number;
  readonly node: string;
  readonly function: string;
  readonly key: JsonValue;
  /** What the system answered, or what became of the operation. */
  readonly truth: JsonValue;
  /** For a stale read: the time from the first reply that showed the newer value to this call. Otherwise null. */
  readonly stale_ms: number | null;
};

export interface CanaryDriver extends Driver {
  /** How many answers could have been falsified so far, including those that were. */
  readonly opportunities: number;
  readonly falsified: readonly FalsifiedAnswer[];
}

/** The first falsified answer comes within this many opportunities. */
const firstWithin = 10;
/** The timeout of a request that the history does not record. */
const hiddenTimeoutMs = 1_000;

type WrappedPlan = Parameters<NonNullable<System["wrapDriver"]>>[1];

/**
 * Wraps a driver with the canary `name`. Answers are falsified until the final reads begin. The exception is the canary
 * `stale-read` under a model that allows stale reads: there only a final read can reveal it, so it goes on to the end.
 */
export function canaryDriver(driver: Driver, name: CanaryName, plan: WrappedPlan): CanaryDriver {
  const { oneIn, begin } = canaryKinds[name];
  const random = createRandom(plan.seed, `canary ${name}`);
  const falsified: FalsifiedAnswer[] = [];
  let operationCount = 0;
  let opportunities = 0;
  // Unrecorded requests use the threads from `concurrency` on, which the load never does.
  let nextHiddenThread = plan.concurrency;
  let nextDue = random.integer(1, firstWithin);
  let isHonest = false;

  const falsify = begin({
    random,
    nowMs: () => driver.now() / 1e6,
    after: (ms, callback) => driver.at(Math.ceil((driver.now() / 1e6 + ms) * 1e6), callback),
    isDue() {
      opportunities += 1;
      if (opportunities < nextDue) return false;
      // The gaps between falsified answers are uniform between 1 and twice the mean.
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

  function callOf(invocation: Invocation, events: InvocationEvents): Call {
    const { thread, node, function: functionName, key } = invocation;
    let index: number | null = null;
    let hasReturned: boolean = false;

    // The history numbers an operation at its call, or at its answer if it was never sent. This does the same.
    const assignIndex = (): number => {
      if (index === null) {
        index = operationCount;
        operationCount += 1;
      }
      return index;
    };
    const called = (): void => {
      assignIndex();
      events.called();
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
