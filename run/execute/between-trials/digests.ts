// Compares the replicas between two trials, before a later snapshot, catch-up or write repairs one that is wrong.
//
// Under load, two replicas are hardly ever asked at the same position, so the load rests during a comparison. That
// takes milliseconds on some systems and seconds on others. The time that a comparison has taken therefore decides when
// the next one is due.
//
// Replicas that agree may all be wrong, and a single node has no peer. So if all nodes restart while the clients rest,
// each replica is also compared with what it was before. That shows a disk which does not hold what the memory held:
//
//   load         ─────|                      rests                      |─────
//   nodes                        stop ─ start
//   comparisons       | 1 | 2 |               | 3: with each other and with 2 |
//
// Only digests with a position are compared. Without one, a correct replica may differ until a client has read each key
// through it, which only the final reads do.
import { canonical, resultOf, type Checker, type Violation } from "../../../checker/index.js";
import { normalTimingOf } from "../../../cluster/index.js";
import type { HistoryEvent } from "../../../history/index.js";
import { nodesRestartedBy, type Sequence, type TimeForChecks } from "../../../nemesis/index.js";
import {
  compareReplicas,
  defaultConfirmMs,
  digestCheckerName,
  mustConverge,
  setIdOf,
  violationOfDifference,
  type Comparison,
  type ComparisonOptions,
  type Replica,
} from "../replica-comparison.js";
import { signalOfWait, type CheckContext, type Check, type CheckOutcome } from "./check.js";
import { recordStuckReplicas } from "./stuck-replicas.js";

export function digestCheck(context: CheckContext): Check | null {
  // A simulation compares the states of its replicas all the time, as one of its invariants.
  return mustConverge(context) && !context.isVirtual ? new DigestComparisons(context) : null;
}

/** Routine comparisons take at most this share of a run's time. */
const maxShareOfTime = 0.1;
/** How long a comparison waits for a replica that lags. A follower may learn of the last commit only by a heartbeat. */
const patienceMs = 1_200;
/**
 * After a restart of all nodes, a replica may answer, or apply the end of its log, only once there is a leader. So each
 * wait is longer by this many elections.
 */
const electionsAfterRestart = 2;

const noPositions = "the system gives no digest with a position";

const textOf = (replica: Replica): string => canonical([replica.node, setIdOf(replica), replica.data]);

class DigestComparisons implements Check {
  readonly name = digestCheckerName;
  readonly task = "compare the replicas";
  /** Set once further comparisons would show nothing. */
  #whyUseless: string | null = null;
  /** How often a whole group had restarted at the last comparison. After a further restart, one is due at once. */
  #groupRestartCount = 0;
  #nextDueMs = 0;
  /** When all replicas were last seen at one position. */
  #wellNs = 0;
  /** Set while the load rests across a restart. */
  #restart: { readonly before: readonly Replica[]; readonly resumeLoad: () => void } | null = null;
  readonly #violations: Violation[] = [];
  readonly #counts = { comparisons: 0, acrossRestart: 0 };

  constructor(private readonly context: CheckContext) {}

  /** Whether the replicas have yet to be compared with what they were before a restart. */
  get holdsSweep(): boolean {
    return this.#restart !== null;
  }

  /** Reports the differences, and how often the replicas were compared. Undefined if they never were. */
  get checker(): Checker | undefined {
    const { comparisons, acrossRestart } = this.#counts;
    if (comparisons === 0) return undefined;

    const figures = [{ name: "comparisons of replicas between trials", value: comparisons }];
    if (acrossRestart > 0) figures.push({ name: "comparisons across a restart", value: acrossRestart });
    return { name: digestCheckerName, check: () => ({ ...resultOf(digestCheckerName, this.#violations), figures }) };
  }

  see(event: HistoryEvent): void {
    if (event.type === "phase" && event.phase === "heal") this.#forgetRestart();
  }

  /** Compares the replicas with each other, if that is due. */
  async afterTrial(time: TimeForChecks): Promise<CheckOutcome | undefined> {
    const { signal, stopped } = time;
    const { runtime, aftermath } = this.context;
    const groups = aftermath.intactGroups().filter(({ members }) => members.length > 1);
    if (groups.length === 0) return undefined;

    const beganMs = runtime.nowMs();
    const isDue = beganMs >= this.#nextDueMs || aftermath.groupRestartCount > this.#groupRestartCount;
    if (this.#whyUseless !== null) return { skippedBecause: this.#whyUseless };
    if (aftermath.hasMixedVersions)
      return { skippedBecause: "different versions may compute their digests differently" };
    if (!isDue) return { skippedBecause: "comparisons would have taken more than a tenth of the run" };

    const comparison = await this.#compare({ groups, timeUp: signal }, stopped);
    if (comparison === null) return undefined;
    this.#groupRestartCount = aftermath.groupRestartCount;
    this.#nextDueMs = beganMs + (runtime.nowMs() - beganMs) / maxShareOfTime;

    if (comparison.coverage === null) return { skippedBecause: noPositions };
    if (comparison.coverage.incomplete === undefined) {
      this.#wellNs = this.context.recording.nowNs();
      return undefined;
    }

    const isStuck = await recordStuckReplicas(
      this.context,
      comparison.replicas,
      this.#wellNs,
      signalOfWait(time, this.context),
    );
    if (isStuck) return "stalled";
    return { skippedBecause: "not all of them gave a digest of the same position" };
  }

  /**
   * Before a restart of all replicas, takes the digests with which `afterSequence` compares. The load rests until then.
   */
  async beforeIdleSequence(sequence: Sequence, signal: AbortSignal): Promise<void> {
    const { aftermath } = this.context;
    const restarted = nodesRestartedBy(sequence);
    if (!aftermath.areAllReplicas((node) => restarted.includes(node)) || aftermath.hasMixedVersions) return;

    const groups = aftermath.intactGroups();
    const resumeLoad = this.context.pauseLoad("all");

    // A write that lands while a digest is read may be in its position and not in its data. Such a digest can never be
    // read again after the restart. So it is read twice now, and counts only if it has not changed.
    const first = await this.#compare({ groups }, signal);
    const second = await this.#compare({ groups, patienceMs: 0 }, signal);
    const firstDigests = new Set(first?.replicas.map(textOf));
    const before = second?.replicas.filter((replica) => firstDigests.has(textOf(replica))) ?? [];
    if (before.length === 0) resumeLoad();
    else this.#restart = { before, resumeLoad };
  }

  /** Compares the replicas with what they were before the restart, and lets the load go on. */
  async afterSequence(signal: AbortSignal): Promise<void> {
    const beforeRestart = this.#restart?.before;
    if (beforeRestart === undefined) return;

    const { aftermath, system } = this.context;
    const electionsMs = electionsAfterRestart * normalTimingOf(system.timing).electionTimeoutMs;
    const waits = { patienceMs: patienceMs + electionsMs, confirmMs: defaultConfirmMs + electionsMs };
    await this.#compare({ groups: aftermath.intactGroups(), beforeRestart, ...waits }, signal);
    this.#forgetRestart();
  }

  /** Lets the load go on without a comparison, as it must if the faults end in the middle of a restart. */
  #forgetRestart(): void {
    this.#restart?.resumeLoad();
    this.#restart = null;
  }

  async #compare(
    options: Pick<ComparisonOptions, "groups"> & Partial<ComparisonOptions>,
    signal: AbortSignal,
  ): Promise<Comparison | null> {
    if (this.#whyUseless !== null) return null;
    const { recording, pauseLoad, onViolation } = this.context;
    const beganNs = recording.nowNs();

    // The readers rest too, because in some systems a read is a write, and moves the position.
    const resumeLoad = pauseLoad("all");
    const { confirmMs = defaultConfirmMs } = options;
    const defaults = { patienceMs, extensionMs: 2 * confirmMs, needsPositions: true };
    const comparison = await compareReplicas(this.context, { ...defaults, ...options }, signal).finally(resumeLoad);
    if (comparison === null) return null;

    const { replicas, differences, coverage, spansRestart } = comparison;
    if (replicas.length === 0 && coverage === null) this.#whyUseless = noPositions;
    if (differences.length > 0) this.#whyUseless = "they had differed before";

    if (coverage !== null && coverage.nodes.length > 0) {
      recording.record({ type: "runner", what: "replicas-compared", detail: coverage });
      this.#counts.comparisons += 1;
      if (spansRestart) this.#counts.acrossRestart += 1;
    }

    const violations = differences.map((difference) => violationOfDifference(difference, beganNs));
    this.#violations.push(...violations);
    if (violations[0] !== undefined) onViolation(violations[0]);
    return comparison;
  }
}
