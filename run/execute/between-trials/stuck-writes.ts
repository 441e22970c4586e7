// Keeps a fault waiting while the writes of some key keep failing, because that fault could free the key.
//
// The wait after a trial is content with one acknowledged write (swept-load.ts). So a key that has stayed locked would be
// an outage at the end of a run (../stall-watch.ts), and go unnoticed if any restart came after it:
//
//   writes of k3   ok  ok │ fault │ x  x  x  x  x │ the next fault is due, and waits ··· the bound ···
//
// This check sends no writes of its own, and so costs a healthy system nothing. Between two short trials, the load
// may try a key only once or twice. So the failures of a key add up if it had already failed when the trial before began.
import { WriteStalls } from "../../../checker/index.js";
import type { JsonValue, TimeNs } from "../../../history/index.js";
import type { CheckContext, Outage, Check } from "./check.js";

export function stuckWritesCheck(context: CheckContext): Check | null {
  const { recording, resumeSweep } = context;
  // Without sweeps, nothing says when the system has served.
  if (resumeSweep === undefined) return null;

  /** When the system has served, unless a fault has come since. */
  let servedNs: TimeNs | null = null;
  /** When the check last let a trial begin. */
  let passedNs: TimeNs = -Infinity;
  return {
    name: "stuck-writes",
    task: "wait until each key had accepted a write",
    see(event) {
      if (event.type === "fault") servedNs = null;
    },
    async whenServed() {
      servedNs = recording.nowNs();
    },
    async beforeLaterTrial(signal) {
      if (servedNs === null) return undefined;

      const outage = await untilWritable(context, { servedNs, passedNs }, signal);
      passedNs = recording.nowNs();
      return outage;
    },
  };
}

/** A few failed writes in a row are usual, and must not delay a fault. */
const minTries = 5;
/** The check reads this many events before those of the calm period, to learn which keys had worked. */
const earlierEvents = 5_000;
/** A key whose next write has not ended this long after its time-out is taken to have been left by the workload. */
const nextTryWithinMs = 1_000;
/** A slow load may never have enough tries for a proof, so the fault waits for at most this many bounds. */
const maxBounds = 2;
const pollMs = 50;

async function untilWritable(
  context: CheckContext,
  { servedNs, passedNs }: { readonly servedNs: TimeNs; readonly passedNs: TimeNs },
  signal: AbortSignal,
): Promise<Outage | undefined> {
  const { plan, system, history, runtime, recording, watch, writes, requestBurst } = context;
  const boundMs = plan.recovery_bound_ms;
  const groups = watch.groups();
  const groupOfKey = (key: JsonValue): number => system.groupOfKey(key, groups);
  // Each operation has two events.
  const calmEvents = 2 * (history.length - history.calledBy(servedNs));
  const fromPosition = Math.max(0, history.events.length - calmEvents - earlierEvents);
  const stalls = new WriteStalls({ ...writes, history, groupOfKey, quietSinceNs: servedNs, boundMs, fromPosition });

  const patienceMs = plan.operation_timeout_ms + nextTryWithinMs;
  const giveUpMs = runtime.nowMs() + maxBounds * boundMs;
  while (!signal.aborted && runtime.nowMs() < giveUpMs) {
    const lasting = stalls
      .suspects()
      .filter(
        ({ hadWorked, beganNs, failures, tries }) =>
          hadWorked && (beganNs <= passedNs ? failures : tries.length) >= minTries,
      );
    const proved = lasting.filter((stall) => stalls.isProved(stall));
    if (proved.length > 0) return { notWriting: proved.map(({ subject }) => subject) };
    if (lasting.length === 0 || !stalls.isUndecided(recording.nowNs(), patienceMs)) return undefined;

    requestBurst();
    await runtime.delay(pollMs, signal);
  }
  return undefined;
}
