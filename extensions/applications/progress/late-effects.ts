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
//
// An application that waits for a webhook has no work, and is not to blame. So no bound runs until Minos has tried each
// webhook, and each one that the application acknowledges begins the bound anew.
import type { ProgressSubject } from "../../../checker/index.js";
import { longestOutageMs } from "../effects/calls.js";
import { formatDuration } from "../../../common/index.js";
import { longOutageMs, nodeEvents, runnerEvents, type Bound, type History } from "../../../history/index.js";
import { awaitProgress, type Debt, type Progress, type Recording, type WaitClock } from "../../../run/index.js";
import { hitLanded } from "../cells/events.js";
import { refusalOfIdMs } from "../outside-service/refused-ids.js";
import { backlogOf, calmSinceNs, isSettledSince, mayDropIds, seemsNotToRetry } from "./backlog.js";
import { applicationSubject, workSubject } from "./stalls.js";
import { effectsIn } from "../effects/submissions.js";
import { promisesOnly } from "../effects/promise.js";
import { effectsAwaited, effectsPromised, isOutage, type EffectsAwaited } from "../effects/events.js";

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
  effectsAwaited.in(others).some(({ detail }) => detail.outcome !== "arrived");

/** The waits for late work compare their times with those of events, so they go by the clock of the history. */
export const clockOfHistory = ({ recording, delay }: LateEffectsOptions): WaitClock => ({
  nowMs: () => recording.nowNs() / 1e6,
  delay,
});

/** Waits, and records how the wait has ended. Records nothing if the run has no effects, or if it is interrupted. */
export async function awaitLateEffects(options: LateEffectsOptions): Promise<void> {
  if (effectsPromised.in(options.history.others).length === 0) return;

  await awaitProgress(backlogProgress(options), clockOfHistory(options), options.interrupted);
}

/** An application owes effects, or else the end of the work that its client reports. */
interface BacklogDebt extends Debt {
  readonly owes: "effects" | "work";
}

function backlogProgress(options: LateEffectsOptions): Progress<BacklogDebt> {
  const { history, recording, leaseMs = 0 } = options;
  const { nowMs } = clockOfHistory(options);
  const retriedAfterMs = Math.max(minWaitMs, leasesUntilRetry * leaseMs);
  const wellNs = effectsAwaited.in(history.others).at(-1)?.time ?? 0;
  const hasRefusedId = hitLanded
    .in(history.others)
    .some(({ time, detail }) => detail.how === "refused-long" && time > wellNs);
  const outageMs = Math.max(
    hasRefusedId ? refusalOfIdMs : 0,
    longestOutageMs(history.others, (trouble) => isOutage(trouble) || trouble === "refuse-id"),
  );
  const backOffMs = outageMs >= longOutageMs / 2 ? Math.ceil((outagesUntilRetry * outageMs) / 1_000) * 1_000 : 0;
  const boundMs = Math.max(options.bound.bound_ms, retriedAfterMs, backOffMs);
  const wait = { ...options.bound, bound_ms: boundMs, began_ns: recording.nowNs() };
  const beganMs = nowMs();
  const isAtMostOnce = mayDropIds(history);

  const recordEnd = (outcome: EffectsAwaited["outcome"], isRetryUnseen = false): void =>
    recording.record(effectsAwaited.of({ ...wait, outcome, ...(isRetryUnseen && { is_retry_unseen: true }) }));
  const recordStall = (subject: ProgressSubject): void =>
    recording.record({
      type: "runner",
      what: "stalled",
      detail: { ...wait, of: subject.name, ...(subject === workSubject && { well_ns: wellNs }) },
    });
  const recordMissingEffects = (outcome: EffectsAwaited["outcome"]): void =>
    isAtMostOnce ? recordStall(applicationSubject) : recordEnd(outcome);

  // If no lease is stated, a stated bound is all that says when the job of a killed worker may return.
  const lastExitNs = nodeEvents(history.others, "exited").at(-1)?.time ?? -Infinity;
  const mayRepeatAll = promisesOnly(effectsIn([], history.others), "at-least-once");
  const goesByBound = leaseMs === 0 && wait.is_bound_assumed !== true && !mayRepeatAll;
  const jobsReturnByMs = Math.max(beganMs + retriedAfterMs, goesByBound ? lastExitNs / 1e6 + boundMs : 0);

  // The work that an earlier wait has given up may keep the client from ever saying that none is left.
  const mayHaveStuckWork = hasWaitedInVain(history);
  const positions = new BacklogPositions();
  let isAnnounced = false;
  let settledSinceMs = Infinity;
  /** What the latest look has found. */
  let lacksEffects = false;
  let isRetryOpen = false;

  function announce(canAskClient: boolean): void {
    isAnnounced = true;
    const advice = canAskClient ? "" : "; a client with the function settled can end this wait early";
    recording.note(
      `waiting for late effects and retries, until nothing has happened for ${formatDuration(boundMs)}${advice}`,
    );
  }

  async function look(): Promise<readonly BacklogDebt[] | "done"> {
    const lookedMs = nowMs();
    await options.look();

    const { owedSinceNs, awaitsRetry, mentions, webhooks } = backlogOf(history, wait.began_ns);
    const position = `${positions.next(owedSinceNs.length, mentions)} since ${webhooks.acknowledgedNs}`;
    const sinceWebhookMs = lookedMs - webhooks.acknowledgedNs / 1e6;
    const answer = isSettledSince(history, wait.began_ns);
    const isSettled = answer === false && mayHaveStuckWork ? undefined : answer;
    settledSinceMs = isSettled === true ? Math.min(settledSinceMs, lookedMs) : Infinity;
    const hasNoWork = Math.min(lookedMs - settledSinceMs, sinceWebhookMs) >= minWaitMs && !webhooks.hasRefusals;
    lacksEffects = owedSinceNs.length >= (isAtMostOnce ? minIdsOfStop : 1);
    isRetryOpen = awaitsRetry && isSettled !== true && (options.isLast || !seemsNotToRetry(history));

    const mayRetry = isRetryOpen && lookedMs - calmSinceNs(history) / 1e6 < boundMs;
    const mayReturn = options.isLast && (lookedMs < jobsReturnByMs || sinceWebhookMs < minWaitMs);
    const isOpen = lacksEffects || isSettled === false || mayRetry || mayReturn;
    if (webhooks.waitsForMinos) return [];
    if (hasNoWork || !isOpen) return "done";

    if (!isAnnounced && lookedMs - beganMs >= announceAfterMs) announce(isSettled !== undefined);
    if (lacksEffects) return [{ owes: "effects", position }];
    return isSettled === false ? [{ owes: "work", position }] : [];
  }

  return {
    boundMs,
    maxBounds,
    pausesMs,
    look,
    record({ outcome, stalled: [debt] }) {
      if (outcome === "slow") recordEnd("still-arriving");
      else if (debt?.owes === "work") recordStall(workSubject);
      else if (debt?.owes === "effects") recordMissingEffects("stopped");
      else if (lacksEffects) recordMissingEffects("no-work-left");
      else recordEnd("arrived", isRetryOpen);
    },
  };
}

/** Turns the looks at a backlog into a position, which changes only if the application has got on with its work. */
class BacklogPositions {
  #fewestOwed = Infinity;
  #firstMentions: ReadonlyMap<string, number> | undefined;
  readonly #workedOn = new Set<string>();

  next(owedCount: number, mentions: ReadonlyMap<string, number>): string {
    this.#firstMentions ??= mentions;
    for (const [id, count] of mentions) if (count > (this.#firstMentions.get(id) ?? 0)) this.#workedOn.add(id);

    this.#fewestOwed = Math.min(this.#fewestOwed, owedCount);
    return `${this.#fewestOwed} owed, ${this.#workedOn.size} worked on`;
  }
}
