// Wraps a driver so that its clients falsify some answers. The history records what they report.
import { allowsStaleReads } from "../../checker/index.js";
import type { Driver, Invocation, InvocationEvents, System } from "../../cluster/index.js";
import { createRandom } from "../../common/index.js";
import { type JsonValue, type TimeNs } from "../../history/index.js";
import { canaryKinds, type Call, type CanaryName } from "./kinds.js";

export type FalsifiedAnswer = {
  /** Operation.index in the run's history. */
  readonly operation: number;
  readonly time_ns: TimeNs;
  readonly thread: number;
  readonly node: string;
  readonly function: string;
  readonly key: JsonValue;
  /** What the system answered, or what became of the operation. */
  readonly truth: JsonValue;
  /** For stale reads: time from the reply that replaced the value to this call. */
  readonly stale_ms: number | null;
};

export interface CanaryDriver extends Driver {
  /** Chances to falsify an answer so far, taken or not. */
  readonly opportunities: number;
  readonly falsified: readonly FalsifiedAnswer[];
}

/** The first falsified answer comes within this many opportunities. */
const firstWithin = 10;
const secretTimeoutMs = 1_000;

type WrappedPlan = Parameters<NonNullable<System["wrapDriver"]>>[1];

/** It falsifies answers until the final reads begin. If the model allows stale reads, those go on to the end. */
export function canaryDriver(driver: Driver, name: CanaryName, plan: WrappedPlan): CanaryDriver {
  const { oneIn, begin } = canaryKinds[name];
  const random = createRandom(plan.seed, `canary ${name}`);
  const falsified: FalsifiedAnswer[] = [];
  // The load uses no thread from `concurrency` on.
  let operations = 0;
  let opportunities = 0;
  let secrets = plan.concurrency;
  let nextDue = random.integer(1, firstWithin);
  let isHonest = false;

  const falsify = begin({
    random,
    nowMs: () => driver.now() / 1e6,
    after: (ms, callback) => driver.at(Math.ceil((driver.now() / 1e6 + ms) * 1e6), callback),
    isDue() {
      if (++opportunities < nextDue) return false;
      // The gaps between falsified answers are uniform between 1 and twice the mean.
      nextDue += random.integer(1, 2 * oneIn - 1);
      return true;
    },
    askInSecret({ node, function: asked, key, input }) {
      if (isHonest) return false;
      const thread = secrets++;
      const hooks = { called: () => undefined, returned: () => undefined, done: () => driver.retire(thread) };
      driver.invoke({ function: asked, key, input, thread, node, timeoutMs: secretTimeoutMs }, hooks);
      return true;
    },
  });

  function callOf(invocation: Invocation, events: InvocationEvents): Call {
    const { thread, node, function: asked, key } = invocation;
    let index: number | null = null;
    let hasReturned: boolean = false;
    // The history numbers an operation at its call, or at its answer if it was never sent.
    const numbered = (): number => (index ??= operations++);
    const called = (): void => {
      numbered();
      events.called();
    };
    return {
      ...invocation,
      ask: (done, request) =>
        driver.invoke({ ...invocation, ...request }, { ...events, called, returned: () => (hasReturned = true), done }),
      answer(reply) {
        numbered();
        // The return is stamped only now, when the caller gets its answer.
        if (hasReturned) events.returned();
        events.done(reply);
      },
      noteFalsified(truth, staleMs = null) {
        const time_ns = driver.now();
        falsified.push({
          operation: numbered(),
          time_ns,
          thread,
          node,
          function: asked,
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
      isHonest ||= invocation.phase === "final-read" && !(name === "stale-read" && allowsStaleReads(plan.consistency));
      if (isHonest) driver.invoke(invocation, events);
      else falsify(callOf(invocation, events));
    },
  };
}
