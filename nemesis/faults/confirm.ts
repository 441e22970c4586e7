// The loop that waits for a confirmation (`confirmation.ts`): it takes a sample of the targets (`observe.ts`), lets the
// confirmation evaluate it, and repeats that until the fault is confirmed or the time is up.
import { ReasonTally, type FaultEvidence } from "../../history/index.js";
import type { Observer, Sample } from "./observe.js";
import { mergeEvidence, type Observation, type Confirmation } from "./confirmation.js";

/** The clock of a polling loop, which is a virtual one in a simulation. */
export interface Polling {
  readonly nowMs: () => number;
  readonly delay: (ms: number, signal: AbortSignal) => Promise<void>;
  /** Time between two samples. */
  readonly pollMs: number;
}

/**
 * Samples the targets at least once, and for at most `forMs`. If the time runs out or the signal aborts, the evidence
 * also tells which reads failed, and why nodes were not ready.
 */
export async function confirm(
  confirmation: Confirmation,
  observer: Observer,
  { nowMs, delay, pollMs }: Polling,
  forMs: number,
  signal: AbortSignal,
): Promise<Observation> {
  const giveUpMs = nowMs() + forMs;
  /** For each node, the reasons why it was not ready in the samples so far, with how often each came. */
  const reasons = new Map<string, ReasonTally>();

  for (;;) {
    const sample = await observer.poll(confirmation.probes());
    const observation = confirmation.evaluate(sample);
    if (observation.confirmed || observation.isFinal === true) return observation;

    for (const [node, reason] of sample.notReady ?? [])
      reasons.getOrInsertComputed(node, () => new ReasonTally()).add(reason);
    if (nowMs() >= giveUpMs || signal.aborted) {
      return { confirmed: false, evidence: withObstacles(observation.evidence, sample, reasons) };
    }
    await delay(pollMs, signal);
  }
}

/** Adds what has kept a fault from being confirmed: the nodes that were still not ready, and the reads that failed. */
function withObstacles(
  evidence: FaultEvidence,
  lastSample: Sample,
  reasons: ReadonlyMap<string, ReasonTally>,
): FaultEvidence {
  let merged = evidence;
  for (const node of lastSample.notReady?.keys() ?? [])
    merged = mergeEvidence(merged, { nodes: { [node]: { not_ready: reasons.get(node)?.text() ?? "" } } });

  return lastSample.failures.length === 0
    ? merged
    : mergeEvidence(merged, { extra: { failures: lastSample.failures } });
}
