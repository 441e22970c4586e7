// A fault that comes before the first acknowledged write has nothing to damage, and real systems can take seconds after
// their boot to accept one. So in a real run, the faults that were drawn from the seed wait for that write, and their
// times count from it. Only a fault that is meant to come before a first success does not (load/withheld-calls.ts).
import type { Runtime } from "../../cluster/index.js";
import type { Recorder } from "../../history/index.js";
import { afterFirstWrite } from "../prepare/prepare.js";
import type { Recording } from "./recording.js";
import type { PreparedTest } from "../prepare/test.js";
import { hasWrites, keysChanged } from "../../workloads/index.js";

/** The longest wait for the first write, unless the plan's `recovery_bound_ms` is longer. */
const maxWaitMs = 60_000;

export const firstWriteWithinMs = (plan: PreparedTest["plan"]): number =>
  Math.max(plan.recovery_bound_ms, Math.min(plan.time_limit_ms, maxWaitMs));

/** Whether the faults of this test wait for the first acknowledged write. */
export const waitsForWrite = ({ plan, workload, on }: PreparedTest): boolean =>
  plan.nemesis.options[afterFirstWrite] === true && on.isVirtual !== true && hasWrites(workload);

/**
 * Waits until a write is acknowledged. Call it before the load begins. Resolves to false, and notes that in
 * the history, if none is acknowledged in time.
 */
export async function untilFirstWrite(
  { plan, workload }: Pick<PreparedTest, "plan" | "workload">,
  recorder: Pick<Recorder, "subscribe">,
  recording: Pick<Recording, "record" | "stop">,
  runtime: Pick<Runtime, "delay">,
): Promise<boolean> {
  const written = new AbortController();
  const unsubscribe = recorder.subscribe((event) => {
    // `keysChanged` needs the input of a transaction, and an `ok` event has none. But the output of a transaction
    // repeats its steps, so it serves as the input here.
    if (event.type === "ok" && keysChanged({ ...event, input: event.output }, workload).length > 0) written.abort();
  });

  const boundMs = firstWriteWithinMs(plan);
  await runtime.delay(boundMs, AbortSignal.any([written.signal, recording.stop.signal])).finally(unsubscribe);

  if (written.signal.aborted || recording.stop.signal.aborted) return true;
  recording.record({ type: "runner", what: "no-write", detail: { waited_ms: boundMs } });
  return false;
}
