// Carries out sequences. A sequence is a list of overlapping faults in a paced schedule (`pace.ts`). These faults have
// the same `series`, and are called the steps of the sequence.
//
//   step 1 (start_ms 0)     |---- cut the leader's links ----|
//   step 2 (start_ms 300)        |------ pause the leader ------|
//   step 3 (when: new-leader)                 |-- kill a follower --|
//                                                                    ^ all ends are confirmed here
//
// Each step keeps to its time, whether or not the system serves. A step may also wait for an event (`when`), or end
// early at one (`until`). A heal is confirmed by bytes that flow again, and another step may still keep the same links
// silent. So the ends are confirmed only when all steps have ended. Only then does the run wait for the system to
// serve.
//
// Many sequences depend on how long an election takes, which the plan can only guess (`election_ms`). So elections are
// measured as they happen, and the times of later steps are scaled to fit.
import { linkName, type DirectedLink, type NodeName } from "../../cluster/index.js";
import type { FaultAction } from "../faults/actions.js";
import type { Fault } from "../faults/index.js";
import type { Sample } from "../faults/observe.js";
import type { NodeControl } from "../faults/node-control.js";
import { deliveredSince } from "../faults/confirmation.js";
import { isStep, minStepMs } from "../faults/definition.js";

/** Waits for the confirmation that a step has ended. */
type ConfirmEnd = () => Promise<unknown>;

/** A step whose targets have been chosen and recorded, and that has not begun yet. */
export interface Step {
  readonly action: FaultAction;
  /** Injects the step's fault, and looks for its effect. `over` aborts when the step is due to end. */
  begin(over: AbortSignal): Promise<void>;
  /** Heals the step's fault. The returned function must not be called before the other steps have ended too. */
  end(): Promise<ConfirmEnd>;
}

export interface SequenceOptions {
  readonly control: NodeControl;
  readonly nowMs: () => number;
  readonly delay: (ms: number, signal: AbortSignal) => Promise<void>;
  /** Aborts when the schedule is stopped, and so ends all waits. */
  readonly stopped: AbortSignal;
  /** The groups that a fault disturbs. */
  readonly groupsOf: (fault: Fault) => ReadonlySet<number> | "all";
  /** The leader that a group's members agree on, or null. */
  readonly leaderOf: (group: number) => NodeName | null;
  /** Resolves the targets of a step. Returns null if it has none. Only with `mayWait` does it wait for a target. */
  readonly request: (spec: Fault, index: number, mayWait: boolean) => Promise<Step | null>;
  /** The length of the load. No time of a step is scaled beyond it. */
  readonly timeLimitMs: number;
}

/** Splits paced faults into *disturbances*, each of which is a single fault or all steps of one sequence. */
export function disturbancesOf(faults: readonly Fault[]): readonly (readonly Fault[])[] {
  const disturbances: Fault[][] = [];
  for (const [index, fault] of faults.entries()) {
    const previous = faults[index - 1];
    const continues = previous !== undefined && isStep(previous) && isStep(fault) && previous.series === fault.series;
    if (!continues) disturbances.push([]);
    disturbances.at(-1)?.push(fault);
  }
  return disturbances;
}

// The factor by which a step's times are multiplied stays between these two values. Otherwise a few unusually slow or
// fast elections could make all later sequences endless or too short.
const minScale = 0.25;
const maxScale = 4;
/** The fields of a step that scale with the length of an election. */
const scaledFields = ["start_ms", "for_ms", "latency_ms"];

/** Returns the leader of a sequence's group as it is known now, or null. */
type CurrentLeader = () => NodeName | null;

export class Sequences {
  /** How long each election took, from the moment at which a step silenced the leader. */
  readonly #electionsMs: number[] = [];
  /** How long an election is expected to take. This is the estimate with which the latest step was scaled. */
  #expectedElectionMs = Infinity;

  constructor(private readonly options: SequenceOptions) {}

  /**
   * Carries out the steps of one sequence, and resolves when all have ended. `firstIndex` is the index of the first in
   * the schedule. No further step begins once `isDropped` is true.
   */
  async carryOut(steps: readonly Fault[], firstIndex: number, isDropped: (step: Fault) => boolean): Promise<void> {
    const { nowMs, delay, stopped, request, leaderOf, control } = this.options;
    const first = steps[0];
    if (first === undefined) return;

    // All steps of a sequence disturb the same group, so its leader is looked up by the first step.
    const groups = this.options.groupsOf(first);
    const [group = 0] = groups === "all" ? [] : groups;
    const currentLeader: CurrentLeader = () => leaderOf(group);

    /** One promise for each step that has begun. It resolves when the step has been healed. */
    const running: Promise<ConfirmEnd>[] = [];
    /** The actions of the steps that have ended, the latest last. */
    const ended: FaultAction[] = [];
    /** The time from which `start_ms` counts. */
    let originMs = nowMs();
    /** The last leader that was known. A step that waits for a new leader waits for another node than this one. */
    let lastLeader = currentLeader();
    /** The length of the step before, or 0 if it was skipped. A step waits this long for its event, or its own length. */
    let previousForMs = 0;

    const scaledSteps = steps.map((step) => this.#scaleToElections(step));
    for (const [position, spec] of scaledSteps.entries()) {
      if (isDropped(spec)) break;

      // Wait for the step's time, and then for the event that its `when` names.
      const dueMs = (): number => originMs + (spec.start_ms ?? 0);
      if (nowMs() < dueMs()) await delay(dueMs() - nowMs(), stopped);
      if (spec.when !== undefined) {
        const hasEventCome =
          spec.when === "catch-up"
            ? this.#watchForCatchUp(ended, currentLeader)
            : watchForNewLeader(lastLeader, currentLeader);
        await control.pollUntil(() => stopped.aborted || hasEventCome(), Math.max(spec.for_ms, previousForMs));
      }
      if (stopped.aborted) break;

      // The first step, and a step that lasts until there is a new leader, may wait for a target such as the leader.
      // Any other step is skipped if it has no target at once.
      const mayWaitForTarget = position === 0 || spec.until !== undefined;
      const step = await request(spec, firstIndex + position, mayWaitForTarget);
      lastLeader = currentLeader() ?? lastLeader;
      // If this step had to wait, the later steps are postponed by as much, so that they keep their distance from it.
      if (mayWaitForTarget || spec.when !== undefined) originMs += nowMs() - dueMs();
      previousForMs = step === null ? 0 : spec.for_ms;
      if (step === null) continue;

      // The step lasts for its `for_ms`. With `until`, a new leader ends it earlier.
      const over = new AbortController();
      const hasNewLeader = watchForNewLeader(lastLeader, currentLeader);
      const lasting =
        spec.until === undefined
          ? delay(spec.for_ms, stopped)
          : control.pollUntil(() => stopped.aborted || hasNewLeader(), spec.for_ms);
      const lasted = lasting.then(() => over.abort());

      // A later step with `when: "catch-up"` watches the nodes of the step that ended last. After a step with `until`,
      // it must wait for that very step to end, so the steps that have ended before are forgotten.
      if (spec.until !== undefined) ended.length = 0;
      if (silencesLeader(spec, step.action, currentLeader())) void this.#timeElection(spec, currentLeader, over.signal);

      const readyToEnd = Promise.all([step.begin(over.signal), lasted]);
      running.push(readyToEnd.then(() => step.end()).finally(() => ended.push(step.action)));
    }

    const confirmEnds = await Promise.all(running);
    await Promise.all(confirmEnds.map((confirmEnd) => confirmEnd()));
  }

  /**
   * Scales the times of a step to the median length of the elections so far. The result has no `election_ms`. The
   * history stores the step in this form, so that a repeat of the run uses the same times without scaling them again.
   */
  #scaleToElections({ election_ms: plannedMs, ...spec }: Fault): Fault {
    if (plannedMs === undefined) return spec;

    // The nodes report their leader with a delay, so a single election may look far too short or too long. That is why
    // the median is taken, with the planned length as one more value, and only once two elections have been measured.
    const lengthsMs = [plannedMs, ...this.#electionsMs].toSorted((one, other) => one - other);
    const medianMs = lengthsMs.length < 3 ? plannedMs : (lengthsMs[Math.floor(lengthsMs.length / 2)] ?? plannedMs);
    const scale = Math.min(maxScale, Math.max(minScale, medianMs / plannedMs));
    this.#expectedElectionMs = scale * plannedMs;

    const scaleTime = (ms: number): number => Math.min(this.options.timeLimitMs, Math.ceil(scale * ms));
    const times = Object.entries(spec).filter(([field]) => scaledFields.includes(field));
    const scaledTimes = times.map(([field, ms]) => [field, scaleTime(Number(ms))]);
    const step: Fault = { ...spec, ...Object.fromEntries(scaledTimes) };

    // Scaling must not make a step too short to be confirmed.
    const shortestMs = Math.min(spec.for_ms, minStepMs);
    return { ...step, for_ms: Math.max(step.for_ms, shortestMs) };
  }

  /** Measures how long the group takes to replace the leader that this step silences. */
  async #timeElection(spec: Fault, currentLeader: CurrentLeader, over: AbortSignal): Promise<void> {
    const { nowMs, control } = this.options;
    const hasNewLeader = watchForNewLeader(currentLeader(), currentLeader);
    const sinceMs = nowMs();
    await control.pollUntil(() => over.aborted || hasNewLeader(), spec.for_ms);

    // If no new leader came although the step lasted longer than an election was expected to, the expectation was too
    // short. The time so far is then recorded too, as a lower bound.
    if (hasNewLeader() || spec.for_ms > this.#expectedElectionMs) this.#electionsMs.push(nowMs() - sinceMs);
  }

  /**
   * Returns a test of whether a node has begun to catch up: bytes arrive again at the targets of the step that ended
   * last. If a leader is known, only its bytes count.
   */
  #watchForCatchUp(ended: readonly FaultAction[], currentLeader: CurrentLeader): () => Promise<boolean> {
    const { observer } = this.options.control;
    let firstSample: Promise<Sample> | undefined;

    return async () => {
      const action = ended.at(-1);
      if (action === undefined) return false;

      firstSample ??= observer.poll({ links: true });
      const before = await firstSample;
      const sample = await observer.poll({ links: true });

      const leadsToTarget = (link: DirectedLink): boolean =>
        "links" in action ? action.links.map(linkName).includes(linkName(link)) : action.nodes.includes(link.to);
      const isFromLeader = ({ from }: DirectedLink): boolean => from === (currentLeader() ?? from);
      return [...sample.links].some(
        ([name, { link }]) => leadsToTarget(link) && isFromLeader(link) && deliveredSince(before, sample, name) > 0,
      );
    };
  }
}

/** Returns a test of whether the group has a leader other than `oldLeader`. */
function watchForNewLeader(oldLeader: NodeName | null, currentLeader: CurrentLeader): () => boolean {
  return () => {
    const leader = currentLeader();
    return leader !== null && leader !== oldLeader;
  };
}

/**
 * Whether the followers hear nothing from the leader during this step, and so must wait for their timeouts. A kill or a
 * reset does not count, because it closes the connections, which the followers notice at once.
 */
function silencesLeader(spec: Fault, action: FaultAction, leader: NodeName | null): boolean {
  if ("nodes" in action) return spec.kind === "pause" && action.nodes.some((node) => node === leader);

  // A cut of only one link from the leader does not count, because the other followers still hear it.
  const isSilentCut = "mode" in spec && spec.mode !== "reset";
  return isSilentCut && action.links.filter(({ from }) => from === leader).length > 1;
}
