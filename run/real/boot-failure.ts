// Finds the causes of a failed boot that a node cannot log: a full disk, and the library that moves clocks.
import { join } from "node:path";
import {
  ClusterError,
  lacksRoom,
  leaveClocksOut,
  clocksUnsupported,
  SystemFailed,
  type Backend,
  type ClusterOptions,
} from "../../cluster/index.js";

/** Adds the cause to the error of a boot if the disk of the run's directory is full. */
export function explainBootFailure(directory: string, error: unknown): unknown {
  if (!(error instanceof ClusterError) || !lacksRoom(directory)) return error;
  const hint = "make room, or name another place with --results";
  return new ClusterError(`the disk is full: ${error.message}`, hint, error.logTail);
}

/** Boots again without the means to move clocks. Throws UsageError if only they made the boot fail. */
export async function assertClocksHarmless(
  on: Backend,
  options: ClusterOptions,
  signal: AbortSignal,
  error: unknown,
): Promise<void> {
  const { prepare = [], runId, directory } = options;
  // Only nodes load the library, so it cannot be the cause when a proxy or the engine fails.
  if (!prepare.includes("clock") || on.isVirtual === true || !(error instanceof SystemFailed) || signal.aborted) return;
  const control = await on.create({
    ...options,
    prepare: prepare.filter((name) => name !== "clock"),
    runId: `${runId}-c`,
    directory: join(directory, "without-libfaketime"),
  });
  const boots = await control.boot(signal).then(
    () => true,
    () => false,
  );
  await control.teardown();
  if (boots)
    throw clocksUnsupported(`the nodes boot without libfaketime, but not with it: ${error.message}`, leaveClocksOut);
}
