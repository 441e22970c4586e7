// An incarnation is one life of a local node, from its start to the end of its last process.
//
// Usually that is the life of the process that Minos has spawned. But a program may fork a daemon and exit. The spawned
// process is then "outlived", and the node counts as running for as long as any of its processes does.
import { setTimeout as elapse } from "node:timers/promises";
import type { ProcessFacts } from "../index.js";
import type { ChildRecord } from "./registry.js";

/** Processes that outlive the spawned one by this time count as a daemon. */
const daemonAfterMs = 1_000;

interface Exit {
  readonly code: number | null;
  readonly signal: string | null;
  readonly atMs: number;
}

export class Incarnation {
  /** The signal with which Minos has asked the node to end. This is set before the signal is sent. */
  endRequested: NodeJS.Signals | null = null;
  /** Whether the node has got its stop signal. It may then end by that, even if a kill has followed. */
  wasAskedToStop = false;
  /** The processes that have been sent `endRequested`, each as `incarnationOf` names it. */
  readonly signalled = new Set<string>();
  /** The exit of the spawned process. */
  exit: Exit | null = null;
  /** Whether the node has become a daemon, so that the exit of the spawned process says nothing about it. */
  isOutlived = false;
  /** Whether Minos has begun to poll for the end of the last process. */
  isAwaited = false;
  /** Resolves `ended`. */
  reported = (): void => undefined;
  /** Resolves when all processes are gone and that has been reported. */
  readonly ended = new Promise<void>((resolve) => {
    this.reported = resolve;
  });

  constructor(readonly record: ChildRecord) {}
}

export const endsWithin = ({ ended }: Incarnation, ms: number): Promise<boolean> =>
  Promise.race([ended.then(() => true), elapse(ms, false, { ref: false })]);

/**
 * Whether the processes that remain after the exit of the spawned one count as a daemon. If it has exited with code 0,
 * they count at once. If it has failed, they may be about to exit too, so they count only after `daemonAfterMs`.
 */
export function isOutlived({ exit }: Incarnation): boolean {
  return exit !== null && (exit.code === 0 || performance.now() - exit.atMs > daemonAfterMs);
}

/**
 * Returns the exit code and signal of the node, and whether Minos has caused its end. After a stop signal, any exit is
 * expected. After only SIGKILL, just a death by that signal is, because a process that has crashed just before shows its own
 * code or signal.
 */
export function classifyExit({ endRequested, wasAskedToStop, exit, isOutlived }: Incarnation) {
  const wasRequested = endRequested !== null;
  const wasKilled = endRequested === "SIGKILL";
  // Minos is not the parent of a daemon, and does not learn its exit status.
  if (isOutlived) return { code: null, signal: wasKilled ? "SIGKILL" : null, expected: wasRequested };

  const { code = null, signal = null } = exit ?? {};
  return { code, signal, expected: wasKilled && !wasAskedToStop ? signal === "SIGKILL" : wasRequested };
}

/**
 * Returns a unique name for a process: its pid and its start time. Neither would do alone, because pids are reused, and
 * several processes may have the same start time.
 */
export const incarnationOf = ({ pid, startTime }: ChildRecord | ProcessFacts): string => `${pid}.${startTime}`;
