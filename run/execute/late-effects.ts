// Waits for the effects that an application still owes at the end of a run (docs/applications.md).
//
// An outbox or a queue may have a long backlog after its faults, and a job of a killed worker returns only when its
// lease has ended. So Minos waits as long as effects keep arriving, and gives up only when none has come for a bound:
//
//   heal    first effects of ids                          the bound
//   |-------x--x-x---x-------x----x--x|-----------------------------------------|  stopped: the others are lost
//
// A backlog also holds ids that nobody waits for: those of indeterminate submits, and those that a restarted consumer
// sends once more. So each id on which the application is seen to work counts as progress, but only once, because an
// application may try one id for ever.
//
// If nothing is owed, Minos still waits for a moment, because the return of such a job may cause a duplicate.
import { effectsIn, missingEffects, type Effects } from "../../checker/index.js";
import { runnerEvents, type EffectsAwaited, type History } from "../../history/index.js";

export interface LateEffectsOptions {
  readonly history: History;
  readonly recoveryBoundMs: number;
  /** How long a worker may keep a job without a sign of life, if the user has said so. */
  readonly leaseMs: number | undefined;
  readonly nowMs: () => number;
  readonly delay: (ms: number) => Promise<void>;
  /** Repeats the final reads, among which are the client's listings of the effects. */
  readonly readAgain: () => Promise<unknown>;
  readonly interrupted: AbortSignal;
}

/** The least time that Minos waits for duplicates. */
const minWaitMs = 2_000;
/** A job of a lost worker should have run again after this many leases. */
const leasesUntilRetry = 2;
/** Minos gives up on a backlog after this many bounds, even if effects still arrive. */
const maxBounds = 10;
/** The pauses between two looks grow from the first of these to the second, because each look reads the whole history. */
const pausesMs = { first: 250, longest: 2_000 };

/** Returns how the wait has ended, or null if the run has no effects or was interrupted. */
export async function awaitLateEffects(options: LateEffectsOptions): Promise<EffectsAwaited | null> {
  const { history, nowMs, interrupted, leaseMs = 0 } = options;
  const promise = runnerEvents(history.others, "effects-promise")[0]?.detail;
  if (promise === undefined) return null;

  const retriedAfterMs = Math.max(minWaitMs, leasesUntilRetry * leaseMs);
  const boundMs = Math.max(options.recoveryBoundMs, retriedAfterMs);
  const beganMs = nowMs();
  const ended = (outcome: EffectsAwaited["outcome"]): EffectsAwaited => ({ outcome, bound_ms: boundMs });

  let lookedMs = beganMs;
  let progressMs = beganMs;
  let fewestMissing = Infinity;
  const before = backlogOf(history).mentions;
  const workedOn = new Set<string>();
  for (let pauseMs = pausesMs.first; !interrupted.aborted; pauseMs = Math.min(2 * pauseMs, pausesMs.longest)) {
    const { missingCount, mentions } = backlogOf(history);
    const fresh = [...mentions].filter(([id, count]) => count > (before.get(id) ?? 0) && !workedOn.has(id));
    for (const [id] of fresh) workedOn.add(id);
    if (missingCount < fewestMissing || fresh.length > 0) progressMs = nowMs();
    fewestMissing = Math.min(fewestMissing, missingCount);

    // An application that promises at most once may drop ids, so the whole bound would be spent in most runs.
    const patienceMs = promise.delivery === "at-most-once" ? retriedAfterMs : boundMs;
    if (missingCount === 0 && lookedMs - beganMs >= retriedAfterMs) return ended("arrived");
    if (missingCount > 0 && lookedMs - progressMs >= patienceMs) return ended("stopped");
    if (lookedMs - beganMs >= maxBounds * boundMs) return ended("still-arriving");

    await options.delay(pauseMs);
    lookedMs = nowMs();
    if (promise.source === "client") await options.readAgain();
  }
  return null;
}

function backlogOf(history: History) {
  const isRelevant = (index: number): boolean =>
    history.function(index) === "submit" ||
    (history.function(index) === "effects" && history.phase(index) === "final-read");
  const effects = effectsIn(history.where(isRelevant), history.others);
  return { missingCount: missingEffects(effects, () => true).length, mentions: mentionsOf(effects) };
}

/** For each submitted id, how many calls have named it, or how often one listing has had it at most. */
function mentionsOf({ promise, calls, sequences, submissions }: Effects): ReadonlyMap<string, number> {
  const lists =
    promise.source === "service"
      ? [calls.flatMap(({ ids }) => ids.map(String))]
      : sequences.map(({ occurrences }) => occurrences.map(({ id }) => id));

  const mentions = new Map<string, number>();
  for (const ids of lists) {
    const counts = new Map<string, number>();
    for (const id of ids) counts.set(id, (counts.get(id) ?? 0) + 1);
    for (const [id, count] of counts)
      if (count > (mentions.get(id) ?? 0) && submissions.find(id, null) !== undefined) mentions.set(id, count);
  }
  return mentions;
}
