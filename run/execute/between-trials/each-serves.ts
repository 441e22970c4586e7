// Waits after a trial until each intact server serves, before the next fault can repair one that does not.
//
// The wait after a sequence of faults is content if any server answers (swept-load.ts), so that the next sequence can
// meet a node that is still recovering. But a follower that has given up on its leader would then go unnoticed:
//
//   cut n3 ─► heal ─► n1 and n2 serve, and n3 refuses all clients ··· ─► kill n3 ─► all serve
//
// So this check requires of each server what the end of a run requires: an answer, and a read of each key. If a server
// misses the bound, no further fault begins, and the run ends as if that trial had been its last. A server may also
// answer at first and give up a moment later, so one that keeps failing is waited for again when the next trial is due.
import type { NodeName } from "../../../cluster/index.js";
import { lackedProcess, type HistoryEvent, type InvokeEvent, type TimeNs } from "../../../history/index.js";
import { pauseOfRetryMs } from "../load/bursts.js";
import { signalOfWait, type CheckContext, type CheckOutcome, type Check } from "./check.js";
import type { ResumedSweep } from "./swept-load.js";

export function eachServesCheck(context: CheckContext): Check | null {
  const { serving, recording, resumeSweep } = context;
  // Where one answer is all that can be required, the wait after the sequence has already seen it.
  if (resumeSweep === undefined || serving.onlyLeaderServes || serving.answering.length < 2) return null;

  const answers = new Answers();
  function wait(signal: AbortSignal, sweep: ResumedSweep): Promise<CheckOutcome | undefined> {
    return untilEachServes(context, answers, sweep, signal).finally(sweep.end);
  }

  let hasEachServed = false;
  return {
    name: "each-serves",
    task: "wait until each node had served",
    see: (event) => answers.see(event),
    async afterSequence() {
      hasEachServed = false;
      answers.countFrom(recording.nowNs());
    },
    async afterTrial(time) {
      const outcome = await wait(signalOfWait(time, context), resumeSweep());
      hasEachServed = outcome === "done";
      return outcome;
    },
    async beforeLaterTrial(signal) {
      const outcome = hasEachServed ? await wait(signal, resumeSweep()) : undefined;
      return typeof outcome === "object" && "notServing" in outcome ? outcome : undefined;
    },
  };
}

/** A slow load may not reach every server. The wait ends after this time if the missing ones have had no request. */
const unaskedMs = 1_000;
/** After this many failures in a row, a server's earlier answers no longer show that it serves. */
const failuresOfRelapse = 5;

async function untilEachServes(
  context: CheckContext,
  answers: Answers,
  sweep: ResumedSweep,
  signal: AbortSignal,
): Promise<CheckOutcome | undefined> {
  const { plan, runtime, recording, aftermath, serving, cluster, requestBurst } = context;
  const boundMs = plan.recovery_bound_ms;
  const beganMs = runtime.nowMs();

  for (let burstDueMs = beganMs; !signal.aborted; await runtime.delay(sweep.pollMs, signal)) {
    const unswept = sweep.pendingServers();
    const missing = aftermath
      .serversThatMustServe(serving.answering, cluster.nodes)
      .filter((server) => unswept.includes(server) || !answers.hasAnswered(server));
    if (missing.length === 0) return "done";

    const nowMs = runtime.nowMs();
    // A sweep of many keys may take long, and the bound counts anew with each of its answers.
    const isOverdue = nowMs >= Math.max(beganMs, sweep.answeredMs()) + boundMs;
    // An early failure may belong to the recovery, so only the second half of the bound is evidence.
    const halfTimeNs = recording.nowNs() - (boundMs / 2) * 1e6;
    const failing = isOverdue ? missing.filter((server) => answers.hasFailedSince(server, halfTimeNs)) : [];
    if (failing.length > 0) return { notServing: failing };

    const isUnasked = nowMs >= beganMs + unaskedMs && !missing.some((server) => answers.wasAsked(server));
    if (isOverdue || isUnasked) return { skippedBecause: "the load made too few requests" };

    if (nowMs >= burstDueMs) {
      requestBurst();
      burstDueMs = nowMs + pauseOfRetryMs(nowMs - beganMs, boundMs);
    }
  }
  return undefined;
}

/** Follows the history, and knows how each server has answered since the latest sequence of faults. */
class Answers {
  /** The open call of each process. */
  readonly #calls = new Map<number, InvokeEvent>();
  /** For each server, when its latest successful operation was called. */
  readonly #answeredCallNs = new Map<string | null, TimeNs>();
  /** For each server, when its latest operation failed. */
  readonly #failedNs = new Map<string | null, TimeNs>();
  /** For each server, how many operations have failed since its latest success. */
  readonly #failuresInRow = new Map<string | null, number>();
  #fromNs: TimeNs = 0;

  countFrom(timeNs: TimeNs): void {
    this.#fromNs = timeNs;
  }

  see(event: HistoryEvent): void {
    if (event.type === "invoke") this.#calls.set(event.process, event);
    if (event.type !== "ok" && event.type !== "fail" && event.type !== "info") return;

    const call = this.#calls.get(event.process);
    this.#calls.delete(event.process);
    if (call === undefined) return;

    if (event.type === "ok") {
      this.#answeredCallNs.set(call.node, Math.max(call.time, this.#answeredCallNs.get(call.node) ?? 0));
      this.#failuresInRow.delete(call.node);
      return;
    }

    // A request that may never have left its client says nothing about the server.
    if (lackedProcess(event.error ?? "")) return;
    this.#failedNs.set(call.node, event.time);
    this.#failuresInRow.set(call.node, (this.#failuresInRow.get(call.node) ?? 0) + 1);
  }

  hasAnswered(server: NodeName): boolean {
    const hasRelapsed = (this.#failuresInRow.get(server) ?? 0) >= failuresOfRelapse;
    return (this.#answeredCallNs.get(server) ?? -1) >= this.#fromNs && !hasRelapsed;
  }

  /** Whether an operation of this server has failed since that time, or has been open since then. */
  hasFailedSince(server: NodeName, timeNs: TimeNs): boolean {
    const hangs = [...this.#calls.values()].some((call) => call.node === server && call.time <= timeNs);
    return hangs || (this.#failedNs.get(server) ?? -1) >= timeNs;
  }

  /** Whether the server has an open operation, or one that has failed since the latest sequence. */
  wasAsked(server: NodeName): boolean {
    const hasOpenCall = [...this.#calls.values()].some((call) => call.node === server);
    return hasOpenCall || (this.#failedNs.get(server) ?? -1) >= this.#fromNs;
  }
}
