// Waits, while the load rests, for the effects that an application still owes (docs/applications.md). A run does so at
// its end, and after each trial that has left work behind (between-trials/progress.ts).
//
// An outbox or a queue may have a long backlog after its faults, and a job of a killed worker returns only when its
// lease has ended. So Minos waits as long as effects keep arriving, and gives up only when none has come for a bound:
//
//   heal    first effects of ids                          the bound
//   |-------x--x-x---x-------x----x--x|-----------------------------------------|  the others are lost or overdue
//
// A backlog also holds ids that nobody waits for: those of indeterminate submits, and those that a restarted consumer
// sends once more. So each id on which the application is seen to work counts as progress, but only once, because an
// application may try one id for ever.
//
// An application that is quiet need not be finished. After a call without an answer, Minos therefore waits up to the
// bound for the retry, which may cause a duplicate. A client that answers `settled` can end all of these waits early.
import { longestOutageMs } from "../../extensions/applications/effects/calls.js";
import { formatDuration } from "../../common/index.js";
import {
  longOutageMs,
  nodeEvents,
  runnerEvents,
  type Bound,
  type EffectsAwaited,
  type History,
  type Stall,
} from "../../history/index.js";
import { backlogOf, calmSinceNs, isSettledSince, seemsNotToRetry } from "./backlog.js";
import type { Recording } from "./recording.js";

export interface LateEffectsOptions {
  readonly history: History;
  readonly recording: Pick<Recording, "record" | "nowNs" | "note">;
  readonly bound: Bound;
  /** How long a worker may keep a job without a sign of life, if the user has said so. */
  readonly leaseMs: number | undefined;
  /** At the end of a run, the wait also gives the job of a lost worker the time to return, and to cause a duplicate. */
  readonly isLast: boolean;
  readonly delay: (ms: number) => Promise<void>;
  /** Asks the client `settled`, and then for its listings of the effects, as far as it has these functions. */
  readonly look: () => Promise<unknown>;
  readonly interrupted: AbortSignal;
}

/**
 * The least time that the last wait gives to duplicates. A client must also say for this long that no work is left,
 * because a job may be on its way between two of the places in which it looks.
 */
const minWaitMs = 2_000;
/** A job of a lost worker should have run again after this many leases. */
const leasesUntilRetry = 2;
/** A back-off that doubles has reached the length of a long outage when that ends, and jitter may add half of it. */
const outagesUntilRetry = 1.5;
/** Minos gives up on a backlog after this many bounds, even if effects still arrive. */
const maxBounds = 10;
/** The user is told what Minos waits for after this time. */
const announceAfterMs = 5_000;
/** Under at most once, it takes this many ids without an effect to show that the application has stopped. */
const minIdsOfStop = 3;
/** The pauses between two looks grow from the first of these to the second, because each look reads the whole history. */
const pausesMs = { first: 250, longest: 1_000 };

/** Whether the run has already waited in vain for some progress, so that its verdict needs no second wait. */
export const hasWaitedInVain = ({ others }: History): boolean =>
  runnerEvents(others, "stalled").length > 0 ||
  runnerEvents(others, "effects-awaited").some(({ detail }) => detail.outcome !== "arrived");

/** Waits, and records how the wait has ended. Records nothing if the run has no effects, or if it is interrupted. */
export async function awaitLateEffects(options: LateEffectsOptions): Promise<void> {
  const { history, recording, interrupted, leaseMs = 0 } = options;
  const promise = runnerEvents(history.others, "effects-promise")[0]?.detail;
  if (promise === undefined) return;

  const nowMs = (): number => recording.nowNs() / 1e6;
  const retriedAfterMs = Math.max(minWaitMs, leasesUntilRetry * leaseMs);
  const outageMs = longestOutageMs(history.others);
  const backOffMs = outageMs >= longOutageMs / 2 ? Math.ceil((outagesUntilRetry * outageMs) / 1_000) * 1_000 : 0;
  const boundMs = Math.max(options.bound.bound_ms, retriedAfterMs, backOffMs);
  const wait = { ...options.bound, bound_ms: boundMs, began_ns: recording.nowNs() };
  const beganMs = nowMs();
  const isAtMostOnce = promise.delivery === "at-most-once";

  const recordEnd = (outcome: EffectsAwaited["outcome"], isRetryUnseen = false): void =>
    recording.record({
      type: "runner",
      what: "effects-awaited",
      detail: { ...wait, outcome, ...(isRetryUnseen && { is_retry_unseen: true }) },
    });
  const wellNs = runnerEvents(history.others, "effects-awaited").at(-1)?.time ?? 0;
  const recordStall = (of: Stall["of"]): void =>
    recording.record({
      type: "runner",
      what: "stalled",
      detail: { ...wait, of, ...(of === "work" && { well_ns: wellNs }) },
    });

  // If no lease is stated, a stated bound is all that says when the job of a killed worker may return.
  const lastExitNs = nodeEvents(history.others, "exited").at(-1)?.time ?? -Infinity;
  const goesByBound = leaseMs === 0 && wait.is_bound_assumed !== true && promise.delivery !== "at-least-once";
  const jobsReturnByMs = Math.max(beganMs + retriedAfterMs, goesByBound ? lastExitNs / 1e6 + boundMs : 0);

  const progress = new Progress();
  let isAnnounced = false;
  let settledSinceMs = Infinity;
  for (let pauseMs = pausesMs.first; ; pauseMs = Math.min(2 * pauseMs, pausesMs.longest)) {
    const lookedMs = nowMs();
    await options.look();
    if (interrupted.aborted) return;

    const { owedSinceNs, awaitsRetry, mentions } = backlogOf(history, wait.began_ns);
    progress.note(owedSinceNs.length, mentions, nowMs());
    const isSettled = isSettledSince(history, wait.began_ns);
    settledSinceMs = isSettled === true ? Math.min(settledSinceMs, lookedMs) : Infinity;
    const hasNoWork = lookedMs - settledSinceMs >= minWaitMs;
    const hasStopped = lookedMs - progress.latestMs >= boundMs;

    if (owedSinceNs.length >= (isAtMostOnce ? minIdsOfStop : 1)) {
      if ((hasNoWork || hasStopped) && isAtMostOnce) return recordStall("application");
      if (hasNoWork || hasStopped) return recordEnd(hasNoWork ? "no-work-left" : "stopped");
    } else if (isSettled === false) {
      if (hasStopped) return recordStall("work");
    } else {
      const isRetryOpen = awaitsRetry && isSettled !== true && (options.isLast || !seemsNotToRetry(history));
      const mayRetry = isRetryOpen && lookedMs - calmSinceNs(history) / 1e6 < boundMs;
      const mayReturn = options.isLast && lookedMs < jobsReturnByMs && !hasNoWork;
      if (!mayRetry && !mayReturn) return recordEnd("arrived", isRetryOpen);
    }

    if (lookedMs - beganMs >= maxBounds * boundMs) return recordEnd("still-arriving");
    if (!isAnnounced && lookedMs - beganMs >= announceAfterMs) {
      isAnnounced = true;
      const advice = isSettled === undefined ? "; a client with the function settled can end this wait early" : "";
      recording.note(
        `waiting for late effects and retries, until nothing has happened for ${formatDuration(boundMs)}${advice}`,
      );
    }
    await options.delay(pauseMs);
  }
}

/** Keeps the time at which an application was last seen to get on with its backlog. */
class Progress {
  latestMs = 0;
  #fewestOwed = Infinity;
  #firstMentions: ReadonlyMap<string, number> | undefined;
  readonly #workedOn = new Set<string>();

  note(owedCount: number, mentions: ReadonlyMap<string, number>, nowMs: number): void {
    this.#firstMentions ??= mentions;
    const fresh = [...mentions].filter(
      ([id, count]) => count > (this.#firstMentions?.get(id) ?? 0) && !this.#workedOn.has(id),
    );
    for (const [id] of fresh) this.#workedOn.add(id);

    if (owedCount < this.#fewestOwed || fresh.length > 0) this.latestMs = nowMs;
    this.#fewestOwed = Math.min(this.#fewestOwed, owedCount);
  }
}
