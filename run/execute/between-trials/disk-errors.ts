// Lets a node acknowledge several writes after an error of its disk, before the fault goes on.
//
// A store that mishandles an error often loses only the writes that follow it, for example because it appends them
// behind half a record. A kill just after the error would hide that. The load would also soon overwrite a lost value, so
// it rests while the writes go to new keys (written-once.ts). A run without such keys waits for the load's own writes.
import type { Runtime } from "../../../cluster/index.js";
import type { InvokeEvent, JsonValue, Recorder } from "../../../history/index.js";
import type { Bursts } from "../load/bursts.js";
import type { LoadChanges } from "../load/load-changes.js";
import { afterDiskError, type WrittenOnce } from "./written-once.js";

export interface DiskErrorContext {
  readonly writtenOnce: Pick<WrittenOnce, "writeAfterDiskError"> | undefined;
  readonly changes: Pick<LoadChanges, "pause">;
  readonly bursts: Pick<Bursts, "request">;
  readonly recorder: Pick<Recorder, "subscribe">;
  readonly runtime: Pick<Runtime, "nowMs" | "delay">;
  readonly isWrite: (call: InvokeEvent, output: JsonValue) => boolean;
}

const pollMs = 10;

/** See `TrialHooks.aroundDiskError`. */
export async function aroundDiskError(inject: () => Promise<boolean>, context: DiskErrorContext): Promise<number> {
  const { writtenOnce, changes } = context;
  if (writtenOnce === undefined) return (await inject()) ? waitForWritesOfLoad(context) : 0;

  const resumeLoad = changes.pause("workload").end;
  try {
    return (await inject()) ? await writtenOnce.writeAfterDiskError() : 0;
  } finally {
    resumeLoad();
  }
}

/** A write that was sent before the error may have been stored before it too, and so does not count. */
async function waitForWritesOfLoad({ recorder, runtime, bursts, isWrite }: DiskErrorContext): Promise<number> {
  const calls = new Map<number, InvokeEvent>();
  const nodeExited = new AbortController();
  const counts = { acknowledged: 0 };
  const unsubscribe = recorder.subscribe((event) => {
    if (event.type === "invoke") calls.set(event.process, event);
    if (event.type === "node" && event.what === "exited") nodeExited.abort();
    if (event.type !== "ok") return;

    const call = calls.get(event.process);
    if (call !== undefined && isWrite(call, event.output)) counts.acknowledged += 1;
  });

  const giveUpMs = runtime.nowMs() + afterDiskError.maxMs;
  while (counts.acknowledged < afterDiskError.writes && runtime.nowMs() < giveUpMs && !nodeExited.signal.aborted) {
    bursts.request("workload");
    await runtime.delay(pollMs, nodeExited.signal);
  }

  unsubscribe();
  return counts.acknowledged;
}
