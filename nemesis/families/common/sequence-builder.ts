// Collects the steps of one exact sequence, whose faults overlap at drawn times (nemesis/trial.ts).
//
// A sequence is drawn before the cluster runs, when nobody knows which node will lead or how long an election takes.
// So its steps name roles in place of nodes: role 1 is the node that leads when the sequence begins, and the other
// roles are its followers (nemesis/faults/roles.ts). And its times are in a unit that is called an *election*: 1 is the
// time that the group needs to replace a leader. The builder converts these times to milliseconds with an estimate. The
// executor later measures real elections, and scales the times to fit.
import type { CutMode, GroupLayout } from "../../../cluster/index.js";
import type { Random } from "../../../common/index.js";
import type { ScheduleLimits } from "../../check-schedule.js";
import type { BuiltInFault, Target } from "../../faults/index.js";
import { cutModes } from "../../faults/partitions.js";
import { roleName } from "../../faults/roles.js";
import { minStepMs, type Sequence, type Step } from "../../trial.js";
import { canInject } from "./fit.js";

/** A step of a sequence that has no times yet. */
export type UntimedStep = BuiltInFault & Pick<Step, "when" | "wait_ms" | "until" | "write_count" | "linger_ms">;

/**
 * How a node is taken out of its group for a while.
 * - `reset`, `stall`, `drop`: all its links are cut in this mode. They close, hold back bytes, or lose them.
 * - `one-way`: only the links from it, or only those to it, are cut.
 * - `pause`, `kill`, `terminate`: the whole node is paused, killed, or stopped with its own signal.
 * - `pause-program`: one of its programs is paused, such as an agent but not its database.
 * - `slow-call`: its fsyncs or its writes to files hang.
 */
export type OutageKind = CutMode | "one-way" | "pause" | "kill" | "terminate" | "pause-program" | "slow-call";

/** Kinds of outages, each with the weight by which it is drawn. */
export type WeightedOutages = readonly (readonly [kind: OutageKind, weight: number])[];

/** Stands for the node that leads when a step begins. After an election, that is no longer role 1. */
export const currentLeader = "current-leader";

/**
 * The estimated length of an election, in election timeouts: one timeout until the leader is missed, and half of one
 * for the votes.
 */
const timeoutsPerElection = 1.5;

/** The chance that the clients rest before a sequence, so that it meets a system that has finished all its writes. */
const idleChance = 0.6;
/** The length of that rest. */
const idleMs = 200;

/** The step that cuts these directed links, each written as `from>to`. */
export const cutStep = (links: string[], mode: CutMode): UntimedStep => ({
  kind: "partition",
  shape: "custom",
  mode,
  links,
});

/** Builds one sequence against one group. */
export class SequenceBuilder {
  /** One role for each member of the group. The first is the leader at the start of the sequence. */
  readonly roles: readonly string[];
  readonly #steps: Step[] = [];

  constructor(
    readonly limits: ScheduleLimits,
    readonly layout: GroupLayout,
    readonly random: Random,
  ) {
    this.roles = layout.members.map((_, index) => roleName({ group: layout.group, place: index + 1 }));
  }

  get isEmpty(): boolean {
    return this.#steps.length === 0;
  }

  /** Draws a number uniformly from `low` to `high`. */
  between(low: number, high: number): number {
    return low + (high - low) * this.random.unit();
  }

  /** Converts a time in elections to whole milliseconds. The result is at most the run's time limit. */
  toMs(elections: number): number {
    const { timeLimitMs, electionTimeoutMs } = this.limits;
    return Math.min(timeLimitMs, Math.ceil(elections * timeoutsPerElection * electionTimeoutMs));
  }

  /** Adds a step, unless the cluster cannot inject it. `startAt` and `length` are in elections. */
  add(startAt: number, length: number, untimed: UntimedStep): void {
    const step = { ...untimed, start_ms: this.toMs(startAt), for_ms: Math.max(minStepMs, this.toMs(length)) };
    if (canInject(step, this.limits)) this.#steps.push(step);
  }

  /** Draws the step that takes a node out of its group. `role` is one of `roles`, or `currentLeader`. */
  outageStep(kind: OutageKind, role: string): UntimedStep {
    const { random } = this;
    const { group } = this.layout;
    const target: Target = role === currentLeader ? { by: "leader", group } : { by: "name", nodes: [role] };

    if (kind === "pause-program") return { kind, target, program: random.integer(0, 5) };
    if (kind === "slow-call") return { kind, target, point: random.chance(0.8) ? "sync *" : "write *" };
    if (kind === "pause" || kind === "kill" || kind === "terminate") return { kind, target };

    const mode = kind === "one-way" ? random.pick(cutModes) : kind;
    // The current leader has no role by which to name its links, so it is always cut off in both directions.
    if (role === currentLeader) return { kind: "partition", shape: "isolate-leader", mode, group, scope: "group" };

    const peers = this.roles.filter((peer) => peer !== role);
    const outbound = peers.map((peer) => `${role}>${peer}`);
    const inbound = peers.map((peer) => `${peer}>${role}`);
    const links = kind === "one-way" ? random.pick([outbound, inbound]) : [...outbound, ...inbound];
    return cutStep(links, mode);
  }

  /**
   * Keeps the outages that the cluster can inject. It draws a sample step of each kind to find out, so a call
   * advances the random stream.
   */
  supported(outages: WeightedOutages): WeightedOutages {
    return outages.filter(([kind]) => canInject(this.outageStep(kind, currentLeader), this.limits));
  }

  /** Draws one of the outages that the cluster can inject, by its weight. */
  drawOutageKind(outages: WeightedOutages): OutageKind {
    return this.random.pickWeighted(this.supported(outages));
  }

  /** Returns a list with the sequence, or an empty one if it has no step. The load may rest before the sequence. */
  finish(): readonly Sequence[] {
    const steps = this.#steps.toSorted((one, other) => (one.start_ms ?? 0) - (other.start_ms ?? 0));
    const rest = this.random.chance(idleChance) ? { idle_ms: idleMs } : {};
    const electionMs = timeoutsPerElection * this.limits.electionTimeoutMs;
    return this.isEmpty ? [] : [{ exact: true, election_ms: electionMs, ...rest, steps }];
  }
}
