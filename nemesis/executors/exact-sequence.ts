// Carries out exact sequences, whose steps overlap at given times. `confirmed-sequence.ts` has the other sort.
//
//   step 1 (start_ms 0)     |---- cut the leader's links ----|
//   step 2 (start_ms 300)        |------ pause the leader ------|
//   step 3 (when: new-leader)                 |-- kill a follower --|
//                                                                    ^ all ends are confirmed here
//
// Each step keeps to its time, whether or not the system serves. A step may also wait for an event (`when`), or end
// early at one (`until`). The event may be a transition of the system, such as a catch-up (`await-transition.ts`). Some
// steps may act on the links or nodes of an earlier one (`mayBeOverlaidBy` in `../faults/definition.ts`).
//
// A heal is confirmed by bytes that flow again, and another step may still keep the same links silent. So the ends are
// confirmed only when all steps have ended. Only then does the run wait for the system to serve.
//
// Many sequences depend on how long an election takes, which the plan can only guess (`election_ms`). So elections are
// measured as they happen, and the times of later steps are scaled to fit.
import type { NodeName } from "../../cluster/index.js";
import { shareTargets, type FaultAction } from "../faults/actions.js";
import { minStepMs } from "../trial.js";
import type { RoleAssignment } from "../faults/roles.js";
import { awaitTransition, participantsOf, sightingPollMs, type TransitionWaitOptions } from "./await-transition.js";
import type { NumberedStep, RecordedFault } from "./numbering.js";

/** Waits for the confirmation that a step has ended. */
type ConfirmEnd = () => Promise<unknown>;

/** A step whose targets have been chosen and recorded, and that has not begun yet. */
export interface RequestedStep {
  readonly action: FaultAction;
  /** Injects the step's fault, and looks for its effect. `over` aborts when the step is due to end. */
  begin(over: AbortSignal): Promise<void>;
  /** Heals the step's fault. The returned function must not be called before the other steps have ended too. */
  end(): Promise<ConfirmEnd>;
  /** Injects a fault that slows its targets once more, because the heal of another step on them has removed it. */
  renew(): Promise<void>;
}

/** How the targets of a step are resolved. */
export interface StepRequest {
  /** Whether the step may wait for a target, such as a leader. */
  readonly mayWait: boolean;
  /** The nodes that take part in the transition for which the step has waited. */
  readonly participants?: RoleAssignment | undefined;
}

export interface ExactSequenceOptions extends TransitionWaitOptions {
  readonly delay: (ms: number, signal: AbortSignal) => Promise<void>;
  /** The groups that a fault disturbs. */
  readonly groupsOf: (fault: RecordedFault) => ReadonlySet<number> | "all";
  /** The leader that a group's members agree on, or null. */
  readonly leaderOf: (group: number) => NodeName | null;
  readonly membersOf: (group: number) => readonly NodeName[];
  /** How many writes these nodes have acknowledged so far. */
  readonly writesThrough: (nodes: readonly NodeName[]) => number;
  /** Resolves the targets of a step. Returns null if it has none. */
  readonly request: (spec: RecordedFault, index: number, how: StepRequest) => Promise<RequestedStep | null>;
  /** The length of the load. No time of a step is scaled beyond it. */
  readonly timeLimitMs: number;
}

// The factor by which a step's times are multiplied stays between these two values. Otherwise a few unusually slow or
// fast elections could make all later sequences endless or too short.
const minScale = 0.25;
const maxScale = 4;
/** The fields of a step that scale with the length of an election. */
const scaledFields = ["start_ms", "for_ms", "wait_ms", "latency_ms"];

/** While a step waits for the first write of a new leader, the clients try one this often. */
const askForWriteEveryMs = 150;
/** Kubernetes takes most of a minute to miss a machine, and each look at it costs a test connection. */
const machinePollMs = 500;

/** Returns the leader of a sequence's group as it is known now, or null. */
type CurrentLeader = () => NodeName | null;

/** A step that has begun. */
interface BegunStep {
  readonly spec: RecordedFault;
  readonly step: RequestedStep;
  /** The later steps that act on the same links or nodes. This step does not end before them. */
  readonly overlays: BegunStep[];
  readonly healed: Promise<ConfirmEnd>;
  state: "on" | "healing" | "healed";
}

/** How far one sequence has got. */
interface Progress {
  readonly members: readonly NodeName[];
  readonly currentLeader: CurrentLeader;
  /** The last leader that was known. A step that waits for a new leader waits for another node than this one. */
  lastLeader: NodeName | null;
  /** The length of the step before, or 0 if it was skipped. A step waits this long for a leader, or its own length. */
  previousForMs: number;
  /** How many transitions had been sighted when a step last began or ended. A step waits for a later one. */
  firstSighting: number;
  readonly begun: BegunStep[];
  /** The latest test of `#watchForFirstWrite`. */
  firstWrite?: { readonly oldLeader: NodeName | null; readonly hasCome: () => boolean };
  /** Aborts when only steps with `until: "last-step"` are left. */
  readonly lastStepEnded: AbortController;
}

export class ExactSequences {
  /** How long each election took, from the moment at which a step silenced the leader. */
  readonly #electionsMs: number[] = [];
  /** How long an election is expected to take. This is the estimate with which the latest step was scaled. */
  #expectedElectionMs = Infinity;

  constructor(private readonly options: ExactSequenceOptions) {}

  /**
   * Carries out the steps of one sequence, and resolves when all have ended. No further step begins once `isTimeUp`.
   */
  async carryOut(steps: readonly NumberedStep[], isTimeUp: () => boolean): Promise<void> {
    const { nowMs, delay, stopped, request, leaderOf, membersOf } = this.options;
    const first = steps[0]?.spec;
    if (first === undefined) return;

    // All steps of a sequence disturb the same group, so its leader is looked up by the first step.
    const groups = this.options.groupsOf(first);
    const [group = 0] = groups === "all" ? [] : groups;
    const currentLeader: CurrentLeader = () => leaderOf(group);
    const progress: Progress = {
      members: membersOf(group),
      currentLeader,
      lastLeader: currentLeader(),
      previousForMs: 0,
      firstSighting: this.#sightingCount,
      begun: [],
      lastStepEnded: new AbortController(),
    };
    /** The time from which `start_ms` counts. */
    let originMs = nowMs();

    const scaledSteps = steps.map(({ index, spec }) => ({ index, spec: this.#scaleToElections(spec) }));
    for (const [position, { index, spec }] of scaledSteps.entries()) {
      if (isTimeUp()) break;

      // Wait for the step's time, and then for the event that its `when` names.
      const dueMs = (): number => originMs + (spec.start_ms ?? 0);
      if (nowMs() < dueMs()) await delay(dueMs() - nowMs(), stopped);
      const participants = await this.#waitForEvent(spec, index, progress);
      if (stopped.aborted) break;

      // The first step, and a step that lasts until there is a new leader, may wait for a target such as the leader.
      // Any other step is skipped if it has no target at once.
      const mayWait = position === 0 || spec.until === "new-leader";
      const firstSighting = this.#sightingCount;
      const step = await request(spec, index, { mayWait, participants });
      progress.lastLeader = currentLeader() ?? progress.lastLeader;
      // If this step had to wait, the later steps are postponed by as much, so that they keep their distance from it.
      if (mayWait || spec.when !== undefined) originMs += nowMs() - dueMs();
      progress.previousForMs = step === null ? 0 : spec.for_ms;
      if (step === null) continue;

      progress.firstSighting = firstSighting;
      this.#begin(spec, step, progress);
    }

    await Promise.all(progress.begun.filter(({ spec }) => spec.until !== "last-step").map(({ healed }) => healed));
    progress.lastStepEnded.abort();
    const confirmEnds = await Promise.all(progress.begun.map(({ healed }) => healed));
    await Promise.all(confirmEnds.map((confirmEnd) => confirmEnd()));
  }

  get #sightingCount(): number {
    return this.options.transitions?.sightings.length ?? 0;
  }

  /**
   * Waits for the event that `when` names, and then for `wait_ms`. Returns the nodes that take part in a transition.
   */
  async #waitForEvent(spec: RecordedFault, index: number, progress: Progress): Promise<RoleAssignment | undefined> {
    const { control, stopped, delay } = this.options;
    const { when: kind, wait_ms: waitMs = 0 } = spec;
    const { members, begun } = progress;
    if (kind === undefined) return undefined;

    if (kind === "new-leader") {
      const hasNewLeader = watchForNewLeader(progress.lastLeader, progress.currentLeader);
      await control.pollUntil(() => stopped.aborted || hasNewLeader(), Math.max(spec.for_ms, progress.previousForMs));
      if (waitMs > 0) await delay(waitMs, stopped);
      return undefined;
    }

    const firstSighting = (): number => progress.firstSighting;
    const isEarlierStepOn = (): boolean =>
      begun.some((step) => step.state !== "healed" && step.spec.until !== "last-step");
    const sighting = await awaitTransition({ kind, members, firstSighting, isEarlierStepOn }, this.options);
    if (sighting === null) return undefined;

    await control.pollUntil(() => stopped.aborted || sighting.isOver, waitMs, sightingPollMs);
    // The heal that has caused the transition may still hold its targets, such as the node that it is starting.
    const areHealsOver = (): boolean => begun.every(({ state }) => state !== "healing");
    await control.pollUntil(areHealsOver, control.callLimitMs(false), sightingPollMs);
    return participantsOf(sighting, members, index);
  }

  /** Injects a step's fault, and sees to its heal. */
  #begin(spec: RecordedFault, step: RequestedStep, progress: Progress): void {
    const { begun, currentLeader } = progress;
    const overlaid = begun.filter(
      (earlier) => earlier.state === "on" && shareTargets(earlier.step.action, step.action),
    );

    const over = new AbortController();
    const lasted = this.#last(spec, step.action, progress).then(() => over.abort());
    if (silencesLeader(spec, step.action, currentLeader())) void this.#timeElection(spec, currentLeader, over.signal);

    const heal = async (): Promise<ConfirmEnd> => {
      await Promise.all([step.begin(over.signal), lasted]);
      // The list may grow during this loop.
      for (const overlay of own.overlays) await overlay.healed;

      // A later step waits for what this heal brings about, such as a start, and not for anything before it.
      progress.firstSighting = this.#sightingCount;
      own.state = "healing";
      const confirmEnd = await step.end();
      await Promise.all(overlaid.map((earlier) => earlier.step.renew()));
      own.state = "healed";
      return confirmEnd;
    };

    const own: BegunStep = { spec, step, overlays: [], state: "on", healed: heal() };
    for (const earlier of overlaid) earlier.overlays.push(own);
    begun.push(own);
  }

  /** Resolves after the step's `for_ms`, or earlier at the event that its `until` names, and then after `linger_ms`. */
  async #last(spec: RecordedFault, action: FaultAction, progress: Progress): Promise<void> {
    const { control, delay, stopped } = this.options;
    const { for_ms: forMs, until, linger_ms: lingerMs } = spec;
    if (until === undefined) return delay(forMs, stopped);

    if (until === "last-step") {
      await delay(forMs, AbortSignal.any([stopped, progress.lastStepEnded.signal]));
    } else if (until === "machine-missed") {
      const hasCome = this.#watchForMissedMachine(action, progress);
      await control.pollUntil(async () => stopped.aborted || hasCome(), forMs, machinePollMs);
    } else {
      const hasCome = this.#watchForEnd(spec, progress);
      await control.pollUntil(() => stopped.aborted || hasCome(), forMs);
    }
    if (lingerMs !== undefined) await delay(lingerMs, stopped);
  }

  /** Returns a test of whether Kubernetes has missed the step's machine, and a leader on it has a successor that serves. */
  #watchForMissedMachine(action: FaultAction, progress: Progress): () => Promise<boolean> {
    const hadLeader = "nodes" in action && action.nodes.some((node) => node === progress.lastLeader);
    const isLeaderServing = hadLeader ? this.#watchForFirstWrite(progress) : () => true;
    return async () => isLeaderServing() && (await action.isMachineMissed?.()) === true;
  }

  #watchForEnd({ until, write_count: writeCount = 1 }: RecordedFault, progress: Progress): () => boolean {
    const { control, writesThrough } = this.options;
    if (until === "new-leader") return watchForNewLeader(progress.lastLeader, progress.currentLeader);
    if (until === "first-write") return this.#watchForFirstWrite(progress);

    const wantedWrites = writesThrough(progress.members) + writeCount;
    return () => {
      control.requestBurst("workload");
      return writesThrough(progress.members) >= wantedWrites;
    };
  }

  /**
   * Returns a test of whether another member has acknowledged a write since the present leader was replaced. Steps that
   * wait for the end of the same leader share one test, so they end in the order of their `linger_ms`.
   */
  #watchForFirstWrite(progress: Progress): () => boolean {
    const { nowMs, writesThrough, control } = this.options;
    const { lastLeader: oldLeader, currentLeader, members, firstWrite } = progress;
    if (firstWrite?.oldLeader === oldLeader) return firstWrite.hasCome;

    const hasNewLeader = watchForNewLeader(oldLeader, currentLeader);
    const others = members.filter((member) => member !== oldLeader);
    let writesAtElection: number | null = null;
    let burstDueMs = 0;

    const hasCome = (): boolean => {
      if (writesAtElection === null && !hasNewLeader()) return false;
      writesAtElection ??= writesThrough(others);
      if (writesThrough(others) > writesAtElection) return true;

      if (nowMs() >= burstDueMs) {
        control.requestBurst("workload");
        burstDueMs = nowMs() + askForWriteEveryMs;
      }
      return false;
    };
    progress.firstWrite = { oldLeader, hasCome };
    return hasCome;
  }

  /**
   * Scales the times of a step to the median length of the elections so far. The result has no `election_ms`. The
   * history stores the step in this form, so that a repeat of the run uses the same times without scaling them again.
   */
  #scaleToElections({ election_ms: plannedMs, ...spec }: RecordedFault): RecordedFault {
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
    const step: RecordedFault = { ...spec, ...Object.fromEntries(scaledTimes) };

    // Scaling must not make a step too short to be confirmed.
    const shortestMs = Math.min(spec.for_ms, minStepMs);
    return { ...step, for_ms: Math.max(step.for_ms, shortestMs) };
  }

  /** Measures how long the group takes to replace the leader that this step silences. */
  async #timeElection(spec: RecordedFault, currentLeader: CurrentLeader, over: AbortSignal): Promise<void> {
    const { nowMs, control } = this.options;
    const hasNewLeader = watchForNewLeader(currentLeader(), currentLeader);
    const sinceMs = nowMs();
    await control.pollUntil(() => over.aborted || hasNewLeader(), spec.for_ms);

    // If no new leader came although the step lasted longer than an election was expected to, the expectation was too
    // short. The time so far is then recorded too, as a lower bound.
    if (hasNewLeader() || spec.for_ms > this.#expectedElectionMs) this.#electionsMs.push(nowMs() - sinceMs);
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
function silencesLeader(spec: RecordedFault, action: FaultAction, leader: NodeName | null): boolean {
  if ("nodes" in action) return spec.kind === "pause" && action.nodes.some((node) => node === leader);

  // A cut of only one link from the leader does not count, because the other followers still hear it.
  const isSilentCut = "mode" in spec && spec.mode !== "reset";
  return isSilentCut && action.links.filter(({ from }) => from === leader).length > 1;
}
